package secret

import (
	"regexp"
	"slices"
	"strings"
)

// This file judges a value by its shape, when no name says that it is a secret.

var (
	// candidate matches what may be a token within a longer string.
	candidate    = regexp.MustCompile(`[A-Za-z0-9][\w+-]{8,}[A-Za-z0-9]`)
	alphanumeric = regexp.MustCompile(`[A-Za-z0-9]{10,}`)
	// identifier matches numbers, and words that may have a small number at their end.
	identifier = regexp.MustCompile(`^(\d+(T\d+Z?)?|([A-Z]{0,5}[a-z]{2,15})([A-Z]{1,5}[a-z]{2,15}|By|To|Of|In|On|Is|No|Up){0,8}[A-Z]{0,5}\d{0,2}|[A-Z]{1,19}\d{0,2})$`)
	testName   = regexp.MustCompile(`^(Test|Benchmark|Example|Fuzz)[A-Z_]`)
	// spelled matches the names that programmers give, such as "oauth2client" or "S3_Upload".
	spelled = regexp.MustCompile(`^(([A-Z]?[a-z]{2,}|[A-Z]{2,}|[A-Za-z]\d)\d{0,3}[ _.-]?)+$`)
	// madeUp matches the passwords that tests invent.
	madeUp = regexp.MustCompile(`(?i)test|fake|dummy|example|sample|fixture|changeme`)
	// structured matches numbers, durations, flags, lists, paths and URLs without a query.
	structured = regexp.MustCompile(`^(-?[\d.]+(e-?\d+)?|([\d.]+(h|m|[mun]?s))+|\d+x\d+|-[\w ,./:=+-]+|[\w.:=-]*[,/=][\w,./:=-]+|[\w.-]+:\d+)$`)
	// phrase matches a few words, such as "us-east-1" or "python3.11".
	phrase = regexp.MustCompile(`^[ _./,:=-]*(([A-Za-z]+\d?|\d{1,5})([ _./,:=-]+|$))+$`)
)

// generatedIn returns the words of a string that look as if they were generated at random.
func generatedIn(text string) (words []string) {
	for _, word := range candidate.FindAllString(text, -1) {
		for _, part := range alphanumeric.FindAllString(word, -1) {
			if !identifier.MatchString(part) && !testName.MatchString(word) {
				words = append(words, word)
				break
			}
		}
	}
	return words
}

// isGenerated reports whether a value has a word that looks as if it was generated at random.
func isGenerated(value string) bool { return len(generatedIn(value)) > 0 }

// isWords reports whether a value consists of a few words, which may have small numbers.
func isWords(value string) bool {
	const maxNumbers = 2
	return spelled.MatchString(value) && len(strings.FieldsFunc(value, func(c rune) bool { return c < '0' || c > '9' })) <= maxNumbers
}

// isSetting reports whether a value looks like an ordinary setting, and not like a password.
func isSetting(value string) bool {
	return !isGenerated(value) && (structured.MatchString(value) || numberValue.MatchString(value) || !isUnusual(value) && (phrase.MatchString(value) || isWords(value) || testName.MatchString(value)))
}

// isUnusual reports whether a value could be a password, and is unlikely to occur by chance.
func isUnusual(value string) bool {
	const shortest, longWord, passphrase = 8, 13, 20
	if len(value) < shortest || testName.MatchString(value) || strings.HasPrefix(value, "-") {
		return false
	}
	if !strings.ContainsAny(value, " _./,:=-") && (len(value) >= longWord || strings.ContainsAny(value, "0123456789")) {
		return true
	}
	return len(value) >= passphrase || !phrase.MatchString(value) || isGenerated(value)
}

// isPasswordLike reports whether a word is probably a password if the name of one is near. A long
// English word, a path, an address or a number is not.
func isPasswordLike(word string) bool {
	word = strings.TrimRight(word, ".:)")
	return isUnusual(word) && !strings.Contains(word, " ") && !strings.Contains(word, "://") &&
		(isGenerated(word) || !structured.MatchString(word) && !phrase.MatchString(word))
}

// Generated returns those secrets that look as if they were generated at random.
func (s Set) Generated() Set {
	return slices.DeleteFunc(slices.Clone(s), func(one Secret) bool { return !isGenerated(one.Value) })
}

// isProse reports whether a value is a sentence, such as the title of a commit.
func isProse(value string) bool {
	return strings.Count(value, " ") > 1 && !strings.ContainsAny(value, `={"`) && !strings.Contains(value, " -")
}
