// Loads libpq when it is needed. Linking it would make every `baton` command load its Kerberos and
// LDAP libraries too.
#pragma once

#include <libpq-fe.h>

#include "common/base/status.h"

namespace baton::archive {

struct Libpq {
  decltype(&PQconninfoParse) conninfo_parse;
  decltype(&PQconninfoFree) conninfo_free;
  decltype(&PQconnectdbParams) connect;
  decltype(&PQfinish) finish;
  decltype(&PQstatus) status;
  decltype(&PQerrorMessage) error_message;
  decltype(&PQsetnonblocking) set_nonblocking;
  decltype(&PQsocket) socket;
  decltype(&PQsendQueryParams) send_query;
  decltype(&PQenterPipelineMode) enter_pipeline;
  decltype(&PQpipelineSync) send_sync;
  decltype(&PQsetNoticeProcessor) set_notice_processor;
  decltype(&PQflush) flush;
  decltype(&PQconsumeInput) consume_input;
  decltype(&PQisBusy) is_busy;
  decltype(&PQgetResult) get_result;
  decltype(&PQresultStatus) result_status;
  decltype(&PQresultErrorField) error_field;
  decltype(&PQntuples) rows;
  decltype(&PQnfields) columns;
  decltype(&PQgetvalue) value;
  decltype(&PQclear) clear;
};

// Returns the library's functions, or says what to install. The library is never unloaded.
const Result<Libpq>& load_libpq();

}  // namespace baton::archive
