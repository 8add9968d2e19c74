// CertFolders: the directory that `baton cert` fills.
//
//   authority/ca.crt, ca.key, plan          stays with the operator
//   admin/ca.crt, tls.crt, tls.key          and the same in users/NAME
//   HOST/center.toml, center/ca.crt, ...    and the same for its manager
//   secrets.yaml                            all but the authority, if it is for Kubernetes
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "programs/baton/cert/authority.h"
#include "programs/baton/cert/cluster_plan.h"

namespace baton::cert {

class CertFolders {
 public:
  // Makes a new authority. Returns conflict unless `root` is missing or empty.
  static Result<CertFolders> create(const std::string& root, ClusterPlan plan, WallTime now);
  // Returns not_found if `root` has no authority, and conflict if that has expired.
  static Result<CertFolders> open(const std::string& root, WallTime now);

  [[nodiscard]] ClusterPlan& plan() { return plan_; }
  Status save_plan() const;
  // Writes a new key and certificate, and returns their folder. It adds ca.crt and a daemon's config
  // file only if they are missing, because the operator may have changed them.
  Result<std::string> issue(const Holder& holder, WallTime now, Millis valid_for) const;
  // Writes secrets.yaml from the folders, if the plan is for Kubernetes. There is one Secret for the
  // centers, one for the managers, and one for each user.
  Status save_secrets() const;

 private:
  CertFolders(std::string root, Authority authority, ClusterPlan plan)
      : root_(std::move(root)), authority_(std::move(authority)), plan_(std::move(plan)) {}

  std::string root_;
  Authority authority_;
  ClusterPlan plan_;
};

}  // namespace baton::cert
