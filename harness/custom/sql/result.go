package sql

// result is the result of a statement.
type result struct {
	rows    [][]string
	null    map[[2]int]bool // the row and column of each NULL, which is empty in rows
	matched int64           // rows matched, whether or not they changed
}

// add adds a row, in which nil stands for NULL.
func (r *result) add(values [][]byte) {
	row := make([]string, len(values))
	for i, value := range values {
		if row[i] = string(value); value != nil {
			continue
		}
		if r.null == nil {
			r.null = make(map[[2]int]bool)
		}
		r.null[[2]int{len(r.rows), i}] = true
	}
	r.rows = append(r.rows, row)
}

// cells returns the rows with nil for each NULL, and all other values converted.
func (r result) cells(convert func(string) any) (all [][]any) {
	for i, row := range r.rows {
		all = append(all, make([]any, len(row)))
		for j, text := range row {
			if !r.null[[2]int{i, j}] {
				all[i][j] = convert(text)
			}
		}
	}
	return all
}
