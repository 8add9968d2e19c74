#include "gateway/amqp/broker/importing.h"

#include <memory>
#include <string>
#include <utility>

#include "proto/broker.pb.h"

#include "common/base/text/visible.h"
#include "gateway/amqp/routing/exchange_types.h"

namespace baton::amqp {
namespace {

struct ImportProgress {
  std::function<void(const Result<std::uint32_t>&)> done;
  bool dry_run = false;
  int open = 0;
  std::uint32_t changed = 0;
  Status status{};

  void end_part() {
    if (--open == 0) status.ok() ? done(changed) : done(status);
  }
};

class DefinitionImport : public std::enable_shared_from_this<DefinitionImport> {
 public:
  DefinitionImport(Broker& broker, const v1::AmqpDefinition& definition,
                   std::shared_ptr<ImportProgress> progress)
      : broker_(broker),
        definition_(definition),
        progress_(std::move(progress)),
        vhost_(vhost_prefix(definition.vhost())),
        name_(baton_name(vhost_, definition.name())) {}

  void start() {
    if (const Refusal no = begin()) finish(ErrorCode::kInvalidArgument, no.why);
  }

 private:
  [[nodiscard]] bool is_queue() const { return definition_.kind() == v1::AMQP_QUEUE; }
  [[nodiscard]] bool is_binding() const { return definition_.kind() > v1::AMQP_QUEUE; }

  Refusal begin() {
    const auto declared = Table::parse(definition_.arguments());
    const auto policy = Table::parse(definition_.policy());
    const std::size_t longest =
        std::max({definition_.vhost().size(), definition_.name().size(),
                  definition_.destination().size(), definition_.key().size()});
    if (!declared || !policy || !v1::AmqpKind_IsValid(definition_.kind()))
      return {Code::kFrameError, "it cannot be read"};
    if (definition_.name().empty() || definition_.vhost().empty() || longest > UINT8_MAX)
      return {Code::kPreconditionFailed, "a name must have 1 to 255 bytes, and a key at most 255"};
    broker_.registry.add_vhost(vhost_);
    if (is_binding()) return import_binding(*declared);
    if (definition_.passive()) {
      const bool exists = is_queue() ? broker_.topology().queue(name_) != nullptr
                                     : broker_.topology().exchange(name_) != nullptr;
      if (!exists) return {Code::kNotFound, "a binding names it, but it is not defined"};
      return progress_->end_part(), Refusal();
    }
    if (definition_.name().starts_with(kReservedPrefix))
      return {Code::kAccessRefused, "the prefix 'amq.' is reserved"};
    Table effective = *declared;
    for (const auto& [name, value] : policy->fields()) effective.set(name, value);
    return is_queue() ? import_queue(*declared, effective) : import_exchange(*declared, effective);
  }

  Refusal import_exchange(const Table& declared, const Table& effective) {
    v1::StoredExchange wanted;
    if (Refusal no = read_exchange_type(definition_.type(), effective, wanted)) return no;
    wanted.set_id(broker_.random.next() | 1);
    wanted.set_vhost(vhost_);
    wanted.set_durable(definition_.durable());
    wanted.set_auto_delete(definition_.auto_delete());
    wanted.set_internal(definition_.internal());
    wanted.set_alternate_by_policy(!declared.find("alternate-exchange"));
    write([name = name_, wanted](const Topology& all) { return plan_exchange(all, name, wanted); });
    return {};
  }

  Refusal import_queue(const Table& declared, const Table& effective) {
    if (Refusal no = QueueArguments().read(effective)) return no;
    v1::StoredQueue wanted = broker_.new_queue(vhost_, definition_.name());
    wanted.set_durable(definition_.durable());
    wanted.set_auto_delete(definition_.auto_delete());
    wanted.set_arguments(QueueArguments::known_of(effective).bytes());
    wanted.set_declared_arguments(QueueArguments::known_of(declared).bytes());
    const bool is_temporary = definition_.auto_delete() || declared.find("x-expires");
    broker_.ask_if_queue_exists(
        name_, [=, self = shared_from_this()](const Result<bool>& exists) mutable {
          if (!exists.ok()) return self->finish(exists.status().code(), exists.status().message());
          wanted.set_adopted(exists.value());
          self->write(self->broker_.queue_planner(self->name_, wanted, is_temporary));
        });
    return {};
  }

  Refusal import_binding(const Table& arguments) {
    const Exchange* source = broker_.topology().exchange(name_);
    if (Refusal no =
            check_binding(source != nullptr ? routing_type(source->stored) : definition_.type(),
                          definition_.key(), arguments))
      return no;
    v1::StoredBinding binding;
    binding.set_source(name_);
    binding.set_destination(baton_name(vhost_, definition_.destination()));
    binding.set_to_exchange(definition_.kind() == v1::AMQP_EXCHANGE_BINDING);
    binding.set_key(definition_.key());
    binding.set_arguments(arguments.bytes());
    // A dry run gets no plan while an end is missing, so the size is checked here.
    constexpr std::size_t kBytesOfIds = 18;
    if (binding.ByteSizeLong() + kBytesOfIds > kCatalogValueBytesMax)
      return {Code::kPreconditionFailed, "the arguments may have about 3 KiB at most"};
    write(
        [binding](const Topology& all) { return plan_binding(all, binding, /*is_wanted=*/true); });
    return {};
  }

  void write(const Registry::Planner& planner) {
    const Plan plan = planner(broker_.topology());
    const bool lacks_end = is_binding() && plan.refusal.code == Code::kNotFound;
    progress_->changed += lacks_end || !plan.change.items.empty() ? 1 : 0;
    const auto on_written = [self = shared_from_this()](const Refusal& no) {
      if (!no) return self->progress_->end_part();
      self->finish(
          no.code == Code::kConnectionForced ? ErrorCode::kUnavailable : ErrorCode::kConflict,
          no.why);
    };
    progress_->dry_run ? on_written(lacks_end ? Refusal() : plan.refusal)
                       : broker_.registry.change(planner, on_written);
  }

  void finish(ErrorCode code, const std::string& why) {
    const std::string_view kind = is_queue()     ? "queue"
                                  : is_binding() ? "a binding of exchange"
                                                 : "exchange";
    if (progress_->status.ok())
      progress_->status = {
          code,
          visible(quoted(kind, vhost_ + definition_.name()) +
                  (is_binding() ? quoted(" to", definition_.destination()) : "") + ": " + why)};
    progress_->end_part();
  }

  Broker& broker_;
  const v1::AmqpDefinition definition_;
  const std::shared_ptr<ImportProgress> progress_;
  const std::string vhost_;  // its prefix
  const std::string name_;   // Baton's
};

}  // namespace

void import_definitions(Broker& broker, const v1::ExchangeImport& request,
                        std::function<void(const Result<std::uint32_t>&)> done) {
  const auto progress = std::make_shared<ImportProgress>(
      ImportProgress{std::move(done), request.dry_run(), request.definition_size() + 1});
  for (const v1::AmqpDefinition& definition : request.definition())
    std::make_shared<DefinitionImport>(broker, definition, progress)->start();
  progress->end_part();
}

}  // namespace baton::amqp
