// The tables in PostgreSQL (docs/postgres.md), and the two things that the archiver does with them.
#pragma once

#include "programs/baton/archive/batch.h"
#include "programs/baton/archive/postgres.h"

namespace baton::archive {

// Creates the tables if necessary and returns the stored cursor. Fails with conflict if they belong
// to another cluster.
Result<client::EventCursor> open_database(Postgres& postgres, const ClusterId& cluster);

// Writes the rows and the new cursor, or nothing. Fails with overtaken() if the stored cursor is not
// `batch.after`, so no batch is ever written twice.
Status write_batch(Postgres& postgres, const ClusterId& cluster, const Batch& batch);
Status overtaken();

}  // namespace baton::archive
