package sql

import (
	"regexp"
	"slices"
	"strings"
)

// firstWord matches up to a statement's first word. MySQL executes comments that begin with ! or
// M!, so those count as code.
var firstWord = regexp.MustCompile(`^(?:[\s(]|(?:--|#).*\n|/\*[^!M](?s:.*?)\*/)*(\w*)`)

// keyword returns the first word of a statement in capitals, or "" if it is not known.
func keyword(statement string) string {
	return strings.ToUpper(firstWord.FindStringSubmatch(statement)[1])
}

// onlyCounts reports whether the response to a statement is certain to be a count without rows.
// MySQL's driver returns either, but not both.
func onlyCounts(statement string) bool {
	return slices.Contains([]string{"INSERT", "UPDATE", "DELETE", "REPLACE"}, keyword(statement)) &&
		!strings.Contains(strings.ToUpper(statement), "RETURNING")
}

// neverCommit lists the statements that take effect as a whole, and only with their transaction.
var neverCommit = []string{
	"SELECT", "INSERT", "UPDATE", "DELETE", "REPLACE", "MERGE", "UPSERT", "WITH", "VALUES", "TABLE", "SHOW", "SET", "SAVEPOINT", "RELEASE",
}

// mayCommit reports whether a statement may commit some work by itself, as a procedure can.
func mayCommit(statement string) bool { return !slices.Contains(neverCommit, keyword(statement)) }
