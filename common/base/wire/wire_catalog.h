// Maps the items of the catalog, and marks, to their messages.
#pragma once

#include "common/base/catalog_values.h"
#include "common/base/wire/wire_fields.h"

namespace baton {

void map_fields(auto& wire, Is<CatalogItem> auto& item) {
  BATON_FIELD(name, item.name);
  BATON_FIELD(version, item.version);
  BATON_FIELD(value, item.value);
  BATON_FIELD(position, item.position);
  BATON_FIELD(shard, item.shard);
}

void map_fields(auto& wire, Is<Mark> auto& mark) {
  BATON_FIELD(item, mark.item);
  BATON_FIELD(version, mark.version);
  BATON_FIELD(from, mark.from);
  BATON_FIELD(to, mark.to);
}

}  // namespace baton
