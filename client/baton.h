// The Baton client library. #include <baton.h> declares everything that a program needs:
//
//   auto client = baton::client::Client::open({.managers = {"127.0.0.1:7101"}});
//
// See client/README.md for an introduction and client/example/ for a complete program.
#pragma once

#include "client/admin.h"
#include "client/client.h"
#include "client/consumer.h"
#include "client/events.h"
#include "client/producer.h"
#include "client/topics.h"
