// Converts the items of the catalog, and marks, to and from their messages.
#pragma once

#include "common/base/catalog_values.h"

namespace baton {

template <class Message>
CatalogItem catalog_item_from_wire(const Message& wire) {
  return {wire.name(), wire.version(),
          wire.has_value() ? std::optional(wire.value()) : std::nullopt, wire.position(),
          ShardId(wire.shard())};
}

template <class Message>
void to_wire(const CatalogItem& item, Message* out) {
  out->set_name(item.name);
  out->set_version(item.version);
  if (item.value) out->set_value(*item.value);
  out->set_position(item.position);
  out->set_shard(item.shard.value());
}

template <class Message>
Mark mark_from_wire(const Message& wire) {
  return {wire.item(), wire.version(), wire.from(), wire.to()};
}

template <class Message>
void to_wire(const Mark& mark, Message* out) {
  out->set_item(mark.item);
  out->set_version(mark.version);
  out->set_from(mark.from);
  out->set_to(mark.to);
}

}  // namespace baton
