-- Serves a vinyl space of Tarantool over HTTP, with the requests of internal/stores/server.
-- Arguments: IP DIRECTORY CACHE_KB PAGE_SIZE RUNS_PER_LEVEL
local json, socket = require('json'), require('socket')

box.cfg{
  work_dir = arg[2],
  wal_mode = 'fsync',
  vinyl_cache = tonumber(arg[3]) * 1024,
  vinyl_page_size = tonumber(arg[4]),
  vinyl_run_count_per_level = tonumber(arg[5]),
  vinyl_max_tuple_size = 16 * 2^20,
}
local kv = box.schema.space.create('kv', {engine = 'vinyl', if_not_exists = true})
kv:create_index('pk', {parts = {1, 'string'}, if_not_exists = true})

-- Each function takes a key and a value as JSON, and may return JSON.
local functions = {}

function functions.read(key)
  local tuple = kv:get(key)
  return tuple and tuple[2]
end

function functions.write(key, value) kv:replace{key, value} end
function functions.delete(key) kv:delete(key) end
function functions.add(key, value) kv:replace{key .. '/' .. value, value} end
function functions.snapshot() box.snapshot() end

function functions.list(key)
  local prefix, values = key .. '/', {}
  for _, tuple in kv:pairs(prefix, {iterator = 'GE'}) do
    if not tuple[1]:startswith(prefix) then break end
    table.insert(values, tuple[2])
  end
  return '[' .. table.concat(values, ',') .. ']'
end

-- Responds to a connection's requests until it is closed.
local function serve(connection)
  while true do
    local head = connection:read('\r\n\r\n')
    if not head or head == '' then return end
    local length = tonumber(head:lower():match('content%-length: (%d+)') or 0)
    local body = length > 0 and connection:read(length) or ''
    if #body < length then return end
    local ok, result = pcall(functions[head:match('^POST /(%a+)')], head:match('key=(%S*)'), body)
    local status, response = '200 OK', '{"value":' .. (ok and result or 'null') .. '}'
    if not ok then
      status, response = '500 Internal Server Error', json.encode({error = tostring(result)})
    end
    connection:write(('HTTP/1.1 %s\r\nContent-Length: %d\r\n\r\n'):format(status, #response) .. response)
  end
end

assert(socket.tcp_server(arg[1], 8080, serve))
