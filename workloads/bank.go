package workloads

import (
	"encoding/json"
	"fmt"
	"strings"

	"rift/checker"
	"rift/harness/gen"
	"rift/harness/history"
)

const (
	accounts  = 8
	maxAmount = 5
)

// bank transfers money between a few accounts and reads all balances, whose total must not change.
// Accounts start at 0 and may go negative, so the total is 0 and no setup is needed.
var bank = Workload{
	Name:        "bank",
	Doc:         "transfers between accounts and reads of all balances; the total never changes",
	Needs:       []string{"transfer", "balances"},
	OtherWrites: []string{"transfer"},
	Feature:     "transfers between accounts",
	Tests:       []history.Guarantee{history.Isolation},
	Main: func(p Params) gen.Generator {
		return gen.Mix(p.Seed, gen.Weighted{Weight: 1, Generator: gen.Func(func(i int) gen.Op { return transfer(p.Seed, i) })},
			gen.Weighted{Weight: 1, Generator: gen.Func(func(int) gen.Op { return balances() })})
	},
	Final:    onEachNode(balances()),
	Checkers: only("bank", checker.Bank{Overdraft: true}),
}

// transfer returns the i-th transfer, between two different accounts.
func transfer(seed int64, i int) gen.Op {
	draw := gen.Draw(seed, i)
	from := gen.Below(draw, accounts)
	to := (from + 1 + gen.Below(draw>>16, accounts-1)) % accounts
	amount := 1 + gen.Below(draw>>32, maxAmount)
	return gen.Op{F: "transfer", Value: json.RawMessage(fmt.Sprintf(`{"from":"a%d","to":"a%d","amount":%d}`, from, to, amount))}
}

func balances() gen.Op {
	names := make([]string, accounts)
	for i := range names {
		names[i] = fmt.Sprintf(`"a%d"`, i)
	}
	return gen.Op{F: "balances", Value: json.RawMessage("[" + strings.Join(names, ",") + "]")}
}
