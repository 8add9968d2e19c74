#include "programs/baton/archive/libpq.h"

#include <string>

#include <dlfcn.h>

namespace baton::archive {
namespace {

Result<Libpq> open_libpq() {
  void* const library = ::dlopen("libpq.so.5", RTLD_NOW | RTLD_LOCAL);
  bool whole = library != nullptr;
  const auto find = [&]<class Function>(Function*& function, const char* name) {
    if (whole) function = reinterpret_cast<Function*>(::dlsym(library, name));
    whole = function != nullptr;
  };
  Libpq pq{};
  find(pq.conninfo_parse, "PQconninfoParse");
  find(pq.conninfo_free, "PQconninfoFree");
  find(pq.connect, "PQconnectdbParams");
  find(pq.finish, "PQfinish");
  find(pq.status, "PQstatus");
  find(pq.error_message, "PQerrorMessage");
  find(pq.set_nonblocking, "PQsetnonblocking");
  find(pq.socket, "PQsocket");
  find(pq.send_query, "PQsendQueryParams");
  find(pq.enter_pipeline, "PQenterPipelineMode");
  find(pq.send_sync, "PQpipelineSync");
  find(pq.set_notice_processor, "PQsetNoticeProcessor");
  find(pq.flush, "PQflush");
  find(pq.consume_input, "PQconsumeInput");
  find(pq.is_busy, "PQisBusy");
  find(pq.get_result, "PQgetResult");
  find(pq.result_status, "PQresultStatus");
  find(pq.error_field, "PQresultErrorField");
  find(pq.rows, "PQntuples");
  find(pq.columns, "PQnfields");
  find(pq.value, "PQgetvalue");
  find(pq.clear, "PQclear");
  if (whole) return pq;
  return Status(
      ErrorCode::kInternal,
      std::string("this command needs PostgreSQL's client library: install the package libpq5, "
                  "version 14 or later (") +
          ::dlerror() + ")");
}

}  // namespace

const Result<Libpq>& load_libpq() {
  static const Result<Libpq> loaded = open_libpq();
  return loaded;
}

}  // namespace baton::archive
