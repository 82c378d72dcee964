package api

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"unicode/utf8"

	"rift/node/internal/command"
	"rift/node/internal/kv"
	"rift/node/internal/state"
)

// A txnRequest is the body of POST /v1/txn.
type txnRequest struct {
	Compare []txnCompare `json:"compare"`
	Then    []txnStep    `json:"then"`
	Else    []txnStep    `json:"else"`
}

// A txnCompare must hold for the operations of then to be carried out. It has a key and one of the
// others.
type txnCompare struct {
	txnKeys
	Value    *string `json:"value"`
	Encoding string  `json:"encoding"` // of the value: "base64", or nothing
	Revision *uint64 `json:"revision"` // 0: the key does not exist
	Created  *uint64 `json:"create_revision"`
	Version  *uint64 `json:"version"`
	Lease    *string `json:"lease"` // "": the key has none
	Exists   *bool   `json:"exists"`
	// how the key must stand to that: =, which is the default, !=, < or >
	Is string `json:"is"`
}

type txnStep struct {
	Op string `json:"op"`
	txnKeys
	Value       *string     `json:"value"`
	Encoding    string      `json:"encoding"`
	ContentType string      `json:"content_type"`
	Lease       string      `json:"lease"`
	Previous    bool        `json:"previous"`
	KeepValue   bool        `json:"keep_value"`
	KeepLease   bool        `json:"keep_lease"`
	Limit       uint64      `json:"limit"`
	KeysOnly    bool        `json:"keys_only"`
	Txn         *txnRequest `json:"txn"`
}

type txnAnswer struct {
	Succeeded bool `json:"succeeded"` // all comparisons held
	// one for each operation of the branch that was chosen
	Results  []state.StepAnswer `json:"results"`
	Revision uint64             `json:"revision"` // the cluster's, after the transaction
}

// stepOps are the operations of a transaction.
var stepOps = map[string]command.Op{"get": command.OpGet, "put": command.OpPut, "delete": command.OpDelete, "append": command.OpAppend, "add": command.OpAdd, "txn": command.OpTxn}

// transact serves POST /v1/txn. One that can change nothing is a linearizable read, on any node.
func (srv *Server) transact(w http.ResponseWriter, r *http.Request) error {
	body, err := readBody(w, r)
	if err != nil {
		return err
	}
	x, err := parseTransaction(body)
	if err != nil {
		return err
	}
	if x.ReadOnly() {
		done, revision, err := srv.node.ReadTransaction(r.Context(), x)
		if err != nil {
			return err
		}
		return answerTransaction(w, done, revision)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	return srv.onLeader(func(w http.ResponseWriter, r *http.Request) error {
		ctx, err := withAttempt(r, false)
		if err != nil {
			return err
		}
		done, err := srv.writeTransaction(ctx, x)
		if err != nil {
			return err
		}
		return answerTransaction(w, done.Txn, done.Cluster)
	})(w, r)
}

func answerTransaction(w http.ResponseWriter, o *state.Outcome, revision uint64) error {
	if o.Refused != nil {
		return o.Refused
	}
	encodeSteps(o.Steps)
	writeJSON(w, http.StatusOK, txnAnswer{o.Succeeded, o.Steps, revision})
	return nil
}

// encodeSteps turns the keys and values of results into text.
func encodeSteps(steps []state.StepAnswer) {
	for i := range steps {
		s := &steps[i]
		s.Key, s.KeyEncoding = kv.TextOf(s.Key)
		s.Value, s.Encoding = kv.TextOf(s.Value)
		if s.Txn != nil {
			encodeSteps(s.Txn.Steps)
		}
	}
}

// parseTransaction reads the body of POST /v1/txn. Its errors name the field.
func parseTransaction(body []byte) (*command.Transaction, error) {
	if !utf8.Valid(body) {
		return nil, kv.Definite(kv.CodeBadRequest, "the body is not valid UTF-8")
	}
	var t txnRequest
	if err := decodeJSON(body, &t); err != nil {
		return nil, kv.Definite(kv.CodeBadRequest, "the body is not a transaction: %s", jsonError(err))
	}
	return t.transaction()
}

// count returns the number of comparisons and operations, nested ones included.
func (t *txnRequest) count() int {
	n := len(t.Compare)
	for _, step := range slices.Concat(t.Then, t.Else) {
		if n++; step.Txn != nil {
			n += step.Txn.count()
		}
	}
	return n
}

// transaction is the request as the state machine knows it. Its errors name the field.
func (t *txnRequest) transaction() (*command.Transaction, error) {
	if count := t.count(); count > state.MaxSteps {
		return nil, kv.Definite(kv.CodeTooLarge, "compare, then, else: %d comparisons and operations are more than %d", count, state.MaxSteps)
	}
	x := &command.Transaction{}
	for i := range t.Compare {
		c, err := t.Compare[i].command()
		if err != nil {
			return nil, within(fmt.Sprintf("compare[%d]", i), err)
		}
		x.Compare = append(x.Compare, c)
	}
	var err error
	if x.Then, err = commandsOf("then", t.Then); err != nil {
		return nil, err
	}
	x.Otherwise, err = commandsOf("else", t.Else)
	return x, err
}

// command is the comparison as the state machine knows it: a get with a condition.
func (t *txnCompare) command() (command.Command, error) {
	c := command.Command{Op: command.OpGet, Condition: command.IfRelation}
	given := 0
	if t.Value != nil {
		value, err := decoded("value", *t.Value, t.Encoding)
		if err != nil {
			return command.Command{}, err
		}
		c.Target, c.PrevValue = command.TargetValue, value
		given++
	}
	for target, number := range map[command.Target]*uint64{command.TargetRevision: t.Revision, command.TargetCreated: t.Created, command.TargetVersion: t.Version} {
		if number != nil {
			c.Target, c.PrevRevision = target, *number
			given++
		}
	}
	if t.Lease != nil {
		lease, err := leaseOf(*t.Lease, 0)
		if err != nil {
			return command.Command{}, err
		}
		c.Target, c.PrevRevision = command.TargetLease, lease
		given++
	}
	if t.Exists != nil {
		if c.Target = command.TargetRevision; *t.Exists { // at revision 0, the key does not exist
			c.Condition, c.Target = command.IfExists, 0
		}
		given++
	}
	if given != 1 {
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "one of value, revision, create_revision, version, lease and exists is needed, not %d", given)
	}
	return t.relate(c)
}

// relate reads how the key must compare to what is given. The comparisons that older versions know
// are logged as those versions log them.
func (t *txnCompare) relate(c command.Command) (command.Command, error) {
	is, ok := relations[cmp.Or(t.Is, "=")]
	switch {
	case !ok:
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "is: %q is not one of =, !=, <, >", t.Is)
	case t.Exists != nil && t.Is != "":
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "is: exists takes none")
	case is == command.RelationEqual && c.Target == command.TargetValue:
		c.Condition, c.Target = command.IfValue, 0
	case is == command.RelationEqual && c.Target == command.TargetRevision:
		c.Condition, c.Target = command.IfRevision, 0
	case c.Condition == command.IfRelation:
		c.Relation = is
	}
	return t.selectKeys(c)
}

// decoded is the value of a field as it was meant.
func decoded(field, value, encoding string) (string, error) {
	switch encoding {
	case "":
		return value, nil
	case kv.EncodedBase64:
		b, err := base64.StdEncoding.DecodeString(value)
		if err != nil {
			return "", kv.Definite(kv.CodeBadRequest, "%s: not base64: %v", field, err)
		}
		return string(b), nil
	default:
		return "", kv.Definite(kv.CodeBadRequest, "encoding: %q is not base64", encoding)
	}
}

func commandsOf(branch string, steps []txnStep) (commands []command.Command, err error) {
	for i := range steps {
		c, err := steps[i].command()
		if err != nil {
			return nil, within(fmt.Sprintf("%s[%d]", branch, i), err)
		}
		commands = append(commands, c)
	}
	return commands, nil
}

// command is the operation as the state machine knows it.
func (t *txnStep) command() (command.Command, error) {
	c := command.Command{Op: stepOps[t.Op]}
	takesValue := c.Op == command.OpPut && !t.KeepValue || c.Op == command.OpAppend || c.Op == command.OpAdd
	switch {
	case c.Op == 0:
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "op: %q is not one of get, put, delete, append, add, txn", t.Op)
	case c.Op == command.OpTxn || t.Txn != nil:
		return t.nested()
	case takesValue && t.Value == nil:
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "value: %s needs one", t.Op)
	case !takesValue && t.Value != nil:
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "value: %s takes none", t.Op)
	case c.Op != command.OpPut && t.ContentType != "":
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "content_type: %s takes none", t.Op)
	case c.Op != command.OpPut && t.Lease != "":
		return command.Command{}, kv.Definite(kv.CodeBadRequest, "lease: %s takes none", t.Op)
	case takesValue:
		value, err := decoded("value", *t.Value, t.Encoding)
		if err != nil {
			return command.Command{}, err
		}
		c.Value, c.ContentType = value, t.ContentType
	}
	var err error
	if c.Lease, err = leaseOf(t.Lease, 0); err != nil {
		return command.Command{}, err
	}
	if err := checkContentType(t.ContentType); err != nil {
		return command.Command{}, err
	}
	switch c.Op {
	case command.OpAppend:
		var element bytes.Buffer
		if err := json.Compact(&element, []byte(c.Value)); err != nil {
			return command.Command{}, kv.Definite(kv.CodeBadRequest, "value: %q is not JSON", c.Value)
		}
		c.Value = element.String()
	case command.OpAdd:
		if _, err := strconv.ParseInt(c.Value, 10, 64); err != nil {
			return command.Command{}, kv.Definite(kv.CodeBadRequest, "value: %q is not a 64-bit integer", c.Value)
		}
	}
	return t.withOptions(c)
}

// within says where in a transaction an error is.
func within(where string, err error) error {
	e := *kv.ErrorOf(err)
	e.Message = where + ": " + e.Message
	return &e
}

// relations are their names for clients.
var relations = map[string]command.Relation{"=": command.RelationEqual, "!=": command.RelationUnequal, "<": command.RelationLess, ">": command.RelationGreater}
