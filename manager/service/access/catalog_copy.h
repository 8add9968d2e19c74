// CatalogCopy: this manager's copy of the catalog, in memory.
//
// The center names the catalog's version when the manager registers, and pushes every write from
// then on. A copy with another version is fetched anew, and serves as it is until that is done.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "proto/center.pb.h"

#include "common/access/catalog_access.h"
#include "common/base/catalog_values.h"
#include "manager/service/center/center_link.h"
#include "manager/service/service_context.h"

namespace baton::manager {

struct CatalogEntry {
  CatalogVersion version = 0;
  std::string value;
  ShardId shard{};
};
using CatalogEntries = std::map<std::string, CatalogEntry, std::less<>>;

class CatalogCopy final : public CatalogAccess {
 public:
  CatalogCopy(ServiceContext& context, CenterLink& link, std::function<void()> on_changed)
      : context_(context), link_(link), on_changed_(std::move(on_changed)) {}

  void registered();
  void channel_closed();
  void on_pushed(const v1::CatalogPage& page);
  void tell_expired(const v1::ExpiredTasks& expired) const;

  // Returns nothing until there has been a copy.
  [[nodiscard]] std::optional<CatalogVersion> version() const { return version_; }
  // Returns true while it has every write that the center has sent on the open channel.
  [[nodiscard]] bool follows() const { return follows_; }
  [[nodiscard]] const CatalogEntries& entries() const { return entries_; }
  [[nodiscard]] const std::string* value(const std::string& name) const;

  void watch(std::function<void(const CatalogItem&)> changed) override;
  [[nodiscard]] Status check() const override;
  [[nodiscard]] bool has_level_7() const override { return link_.level() >= FeatureLevel::k7; }
  [[nodiscard]] bool is_current() const override { return follows_; }
  void write(const CatalogChange& change, std::function<void(const Status&)> done) override;
  void count(const std::vector<ItemCount>& counts) override;
  void find_surplus(const std::string& queue, std::uint64_t tasks_max, std::uint64_t bytes_max,
                    std::function<void(std::vector<TaskId>)> done) override;

 private:
  void tell_differences(const CatalogEntries& before) const;
  void ask_page(const std::string& cursor);
  void on_page(const v1::CatalogPage& page);

  ServiceContext& context_;
  CenterLink& link_;
  const std::function<void()> on_changed_;
  std::function<void(const CatalogItem&)> watcher_;
  CatalogEntries entries_;
  std::optional<CatalogVersion> version_;
  std::optional<CatalogEntries> fetched_;  // while pages are coming
  bool follows_ = false;
  std::uint64_t channel_ = 0;  // Tells the answers of earlier channels.
};

}  // namespace baton::manager
