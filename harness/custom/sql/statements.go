package sql

// The names of statements. Registers and counters are rows of one table, whose values are JSON; the
// elements of sets are rows of another one.
const (
	setIsolation = "isolation"
	selectValue  = "read"
	upsert       = "write"
	remove       = "delete"
	update       = "cas"
	insertNew    = "cas from null"
	addNumber    = "increment"
	addElement   = "add"
	listElements = "list"
	makeValues   = "make the table of values"
	makeElements = "make the table of elements"
)

// The names of the statements of transactions. Each is a format for one of the rowTables.
const (
	getByPrimaryKey      = "get by primary key"
	getBySecondaryKey    = "get by secondary key"
	getByScan            = "get by scan"
	putRow               = "put"
	putBySecondaryKey    = "put by secondary key"
	putNumber            = "put a number"
	numberBySecondaryKey = "put a number by secondary key"
	appendToRow          = "append"
	appendBySecondaryKey = "append by secondary key"
	makeRows             = "make a table of rows" // statements, separated by semicolons
)

var postgresStatements = map[string]string{
	setIsolation: "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL ",
	selectValue:  "SELECT v FROM rift_values WHERE k = $1",
	upsert:       "INSERT INTO rift_values AS t (k, v) VALUES ($1, $2) ON CONFLICT (k) DO UPDATE SET v = excluded.v",
	remove:       "DELETE FROM rift_values WHERE k = $1",
	update:       "UPDATE rift_values SET v = $1 WHERE k = $2 AND v = $3",
	insertNew:    "INSERT INTO rift_values (k, v) VALUES ($1, $2) ON CONFLICT (k) DO NOTHING",
	addNumber: "INSERT INTO rift_values AS t (k, v) VALUES ($1, $2) " +
		"ON CONFLICT (k) DO UPDATE SET v = (t.v::bigint + excluded.v::bigint)::text",
	addElement:   "INSERT INTO rift_elements (k, v) VALUES ($1, $2)",
	listElements: "SELECT v FROM rift_elements WHERE k = $1",
	makeValues:   "CREATE TABLE IF NOT EXISTS rift_values (k varchar(200) PRIMARY KEY, v text NOT NULL)",
	makeElements: "CREATE TABLE IF NOT EXISTS rift_elements (k varchar(200), v varchar(200), PRIMARY KEY (k, v))",

	getByPrimaryKey:   "SELECT v FROM %s WHERE k = $1",
	getBySecondaryKey: "SELECT v FROM %s WHERE sk = $1",
	getByScan:         "SELECT v FROM %s WHERE sk || '' = $1",
	putRow:            "INSERT INTO %s (v, k, sk) VALUES ($1, $2, $3) ON CONFLICT (k) DO UPDATE SET v = excluded.v",
	putBySecondaryKey: "UPDATE %s SET v = $1 WHERE sk = $2",
	putNumber: "INSERT INTO %s (v, n, k, sk) VALUES ($1, $2, $3, $4) " +
		"ON CONFLICT (k) DO UPDATE SET v = excluded.v, n = excluded.n",
	numberBySecondaryKey: "UPDATE %s SET v = $1, n = $2 WHERE sk = $3",
	appendToRow: "INSERT INTO %s AS t (v, k, sk) VALUES ('[' || $1 || ']', $2, $3) " +
		"ON CONFLICT (k) DO UPDATE SET v = left(t.v, -1) || ',' || substr(excluded.v, 2)",
	appendBySecondaryKey: "UPDATE %s SET v = left(v, -1) || ',' || $1 || ']' WHERE sk = $2",
	makeRows: "CREATE TABLE IF NOT EXISTS %s (k varchar(200) PRIMARY KEY, sk varchar(200) NOT NULL, n bigint, v text NOT NULL);" +
		"CREATE INDEX IF NOT EXISTS %[1]s_sk ON %[1]s (sk);CREATE INDEX IF NOT EXISTS %[1]s_n ON %[1]s (n)",
}

var mysqlStatements = map[string]string{
	setIsolation: "SET SESSION TRANSACTION ISOLATION LEVEL ",
	selectValue:  "SELECT v FROM rift_values WHERE k = ?",
	upsert:       "INSERT INTO rift_values (k, v) VALUES (?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v)",
	remove:       "DELETE FROM rift_values WHERE k = ?",
	update:       "UPDATE rift_values SET v = ? WHERE k = ? AND v = ?",
	insertNew:    "INSERT IGNORE INTO rift_values (k, v) VALUES (?, ?)",
	addNumber: "INSERT INTO rift_values (k, v) VALUES (?, ?) " +
		"ON DUPLICATE KEY UPDATE v = CAST(v AS SIGNED) + CAST(VALUES(v) AS SIGNED)",
	addElement:   "INSERT INTO rift_elements (k, v) VALUES (?, ?)",
	listElements: "SELECT v FROM rift_elements WHERE k = ?",
	makeValues:   "CREATE TABLE IF NOT EXISTS rift_values (k VARCHAR(200) PRIMARY KEY, v MEDIUMTEXT NOT NULL) " + mysqlText,
	makeElements: "CREATE TABLE IF NOT EXISTS rift_elements (k VARCHAR(200), v VARCHAR(200), PRIMARY KEY (k, v)) " + mysqlText,

	getByPrimaryKey:      "SELECT v FROM %s WHERE k = ?",
	getBySecondaryKey:    "SELECT v FROM %s WHERE sk = ?",
	getByScan:            "SELECT v FROM %s WHERE CONCAT(sk, '') = ?",
	putRow:               "INSERT INTO %s (v, k, sk) VALUES (?, ?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v)",
	putBySecondaryKey:    "UPDATE %s SET v = ? WHERE sk = ?",
	putNumber:            "INSERT INTO %s (v, n, k, sk) VALUES (?, ?, ?, ?) ON DUPLICATE KEY UPDATE v = VALUES(v), n = VALUES(n)",
	numberBySecondaryKey: "UPDATE %s SET v = ?, n = ? WHERE sk = ?",
	appendToRow: "INSERT INTO %s (v, k, sk) VALUES (CONCAT('[', ?, ']'), ?, ?) " +
		"ON DUPLICATE KEY UPDATE v = CONCAT(LEFT(v, CHAR_LENGTH(v) - 1), ',', SUBSTR(VALUES(v), 2))",
	appendBySecondaryKey: "UPDATE %s SET v = CONCAT(LEFT(v, CHAR_LENGTH(v) - 1), ',', ?, ']') WHERE sk = ?",
	makeRows: "CREATE TABLE IF NOT EXISTS %s (k VARCHAR(200) PRIMARY KEY, sk VARCHAR(200) NOT NULL, n BIGINT, " +
		"v MEDIUMTEXT NOT NULL, INDEX (sk), INDEX (n)) " + mysqlText,
}

// mysqlText makes MySQL compare keys and values byte by byte.
const mysqlText = "ENGINE=InnoDB CHARACTER SET utf8mb4 COLLATE utf8mb4_bin"
