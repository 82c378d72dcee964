// Serves RocksDB over HTTP for Rift. Values are stored as their JSON.

#include <httplib.h>
#include <rocksdb/db.h>
#include <rocksdb/table.h>

#include <iostream>
#include <nlohmann/json.hpp>

using httplib::Request, httplib::Response, nlohmann::json, rocksdb::Status;

namespace {

rocksdb::DB* db;

void Respond(Response& response, const Status& status, const std::string& body = "") {
  response.status = status.ok() ? 200 : status.IsNotFound() ? 404 : 500;
  response.set_content(status.ok() ? body : status.ToString(), "text/plain");
}

rocksdb::WriteOptions Synced() {
  rocksdb::WriteOptions options;
  options.sync = true;
  return options;
}

std::string Key(const Request& request) { return request.matches[1]; }
std::string SetPrefix(const Request& request) { return "set/" + Key(request) + "/"; }

void Read(const Request& request, Response& response) {
  std::string value;
  Status status = db->Get({}, Key(request), &value);
  Respond(response, status, value);
}

void List(const Request& request, Response& response) {
  std::string prefix = SetPrefix(request), values;
  std::unique_ptr<rocksdb::Iterator> it(db->NewIterator({}));
  for (it->Seek(prefix); it->Valid() && it->key().starts_with(prefix); it->Next()) {
    values += (values.empty() ? "" : ",") + it->value().ToString();
  }
  Respond(response, it->status(), "[" + values + "]");
}

// Returns the keys of a range with their values, and whether the limit has left any out.
void Scan(const Request& request, Response& response) {
  json range = json::parse(request.body);
  std::string from = range["from"], to = range.value("to", from + '\0'), items;
  long left = range.value("limit", -1L);
  std::unique_ptr<rocksdb::Iterator> it(db->NewIterator({}));
  auto in_range = [&] { return it->Valid() && it->key().compare(to) < 0; };
  for (it->Seek(from); in_range() && left != 0; it->Next(), left--) {
    items += items.empty() ? "" : ",";
    items += R"({"key":)" + json(it->key().ToString()).dump() + R"(,"value":)" + it->value().ToString() + "}";
  }
  Respond(response, it->status(), R"({"items":[)" + items + R"(],"more":)" + json(in_range()).dump() + "}");
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 7) {
    std::cerr << "usage: rocksdb IP DIRECTORY MEMTABLE_KB FILE_KB LEVEL0_FILES CACHE_KB\n";
    return 2;
  }
  rocksdb::Options options;
  options.create_if_missing = true;
  options.write_buffer_size = std::stol(argv[3]) << 10;
  options.max_bytes_for_level_base = 4 * options.write_buffer_size;
  options.target_file_size_base = std::stol(argv[4]) << 10;
  options.level0_file_num_compaction_trigger = std::stoi(argv[5]);
  rocksdb::BlockBasedTableOptions table;
  table.block_cache = rocksdb::NewLRUCache(std::stol(argv[6]) << 10);
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  if (Status status = rocksdb::DB::Open(options, argv[2], &db); !status.ok()) {
    std::cerr << "open the store: " << status.ToString() << "\n";
    return 1;
  }

  httplib::Server server;
  server.new_task_queue = [] { return new httplib::ThreadPool(64); };  // a thread for each client
  server.set_tcp_nodelay(true).set_keep_alive_max_count(1 << 30).set_keep_alive_timeout(600);
  server.Get("/key/(.*)", Read).Get("/set/(.*)", List).Post("/scan", Scan);
  server.Put("/key/(.*)", [](const Request& q, Response& r) { Respond(r, db->Put(Synced(), Key(q), q.body)); });
  server.Delete("/key/(.*)", [](const Request& q, Response& r) { Respond(r, db->Delete(Synced(), Key(q))); });
  server.Post("/set/(.*)", [](const Request& q, Response& r) { Respond(r, db->Put(Synced(), SetPrefix(q) + q.body, q.body)); });
  server.Post("/flush", [](const Request&, Response& r) { Respond(r, db->Flush({})); });
  server.Post("/compact", [](const Request&, Response& r) { Respond(r, db->CompactRange({}, nullptr, nullptr)); });
  server.Post("/resume", [](const Request&, Response& r) { Respond(r, db->Resume()); });
  return server.listen(argv[1], 8080) ? 0 : 1;
}
