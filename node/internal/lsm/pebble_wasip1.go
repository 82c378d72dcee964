package lsm

import "errors"

func openEngine(string, func(error)) (engine, error) {
	return nil, errors.New("this program can keep its state in memory only")
}
