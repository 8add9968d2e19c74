// Tests compactions and scans beside writes and failures, on a real disk with LevelDB's thread.
#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "common/storage/segments/store.h"
#include "tests/support/catch.h"

namespace baton::compaction_test {
namespace {

using namespace std::chrono_literals;

constexpr int kKeys = 400;
const std::string kValue(4000, 'x');

std::string key_of(int i) { return "k" + std::to_string(1000 + i); }

// The real file system with a hook. `hook` receives the file name and "create", "append" or "sync",
// on the calling thread.
class HookedEnv final : public leveldb::EnvWrapper {
 public:
  using Hook = std::function<leveldb::Status(const std::string& file, const std::string& call)>;

  HookedEnv() : EnvWrapper(leveldb::Env::Default()) {}

  void set_hook(Hook hook) {
    const std::lock_guard lock(mutex_);
    hook_ = std::move(hook);
  }
  leveldb::Status call(const std::string& file, const std::string& call) {
    Hook hook;
    {
      const std::lock_guard lock(mutex_);
      hook = hook_;
    }
    return hook ? hook(file, call) : leveldb::Status::OK();
  }

  leveldb::Status NewWritableFile(const std::string& name,
                                  leveldb::WritableFile** result) override {
    if (leveldb::Status status = call(name, "create"); !status.ok()) return status;
    leveldb::Status opened = target()->NewWritableFile(name, result);
    if (opened.ok()) *result = new File(*this, name, *result);
    return opened;
  }

 private:
  class File final : public leveldb::WritableFile {
   public:
    File(HookedEnv& env, std::string name, leveldb::WritableFile* file)
        : env_(env), name_(std::move(name)), file_(file) {}
    leveldb::Status Append(const leveldb::Slice& data) override {
      const leveldb::Status status = env_.call(name_, "append");
      return status.ok() ? file_->Append(data) : status;
    }
    leveldb::Status Close() override { return file_->Close(); }
    leveldb::Status Flush() override { return file_->Flush(); }
    leveldb::Status Sync() override {
      const leveldb::Status status = env_.call(name_, "sync");
      return status.ok() ? file_->Sync() : status;
    }

   private:
    HookedEnv& env_;
    const std::string name_;
    const std::unique_ptr<leveldb::WritableFile> file_;
  };

  std::mutex mutex_;
  Hook hook_;
};

// A signal from one thread to another.
class Event {
 public:
  void happen() {
    const std::lock_guard lock(mutex_);
    happened_ = true;
    changed_.notify_all();
  }
  bool await(std::chrono::milliseconds patience = 60s) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, patience, [this] { return happened_; });
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool happened_ = false;
};

class Rig {
 public:
  explicit Rig(std::size_t write_buffer_bytes = 256 << 10)
      : write_buffer_bytes_(write_buffer_bytes) {
    std::string pattern =
        (std::filesystem::temp_directory_path() / "baton-compaction-XXXXXX").string();
    REQUIRE(::mkdtemp(pattern.data()) != nullptr);
    path_ = pattern;
    open();
  }
  ~Rig() {
    close();
    std::filesystem::remove_all(path_);
  }
  Rig(const Rig&) = delete;
  Rig& operator=(const Rig&) = delete;

  void open() {
    durable_ = std::make_unique<DurableEnv>(env);
    auto opened = Store::open(*durable_, path_ + "/store",
                              {.keys = {.write_buffer_bytes = write_buffer_bytes_}});
    REQUIRE(opened.status().to_string() == "ok");
    store_ = std::move(opened).value();
  }
  void close() {
    store_.reset();
    durable_.reset();
  }
  Store& store() { return *store_; }

  Status put(const std::string& key, const std::string& value = kValue) {
    KvBatch batch;
    batch.put(key, value);
    return store_->write(batch);
  }
  // Writes keys and deletes every other one, so that there is something to compact.
  void fill() {
    for (int i = 0; i < kKeys; ++i) REQUIRE(put(key_of(i)).ok());
    // No key is in this range, so it only waits for the flushes, which compact_and() must not count.
    store_->compact("a", "b");
    KvBatch batch;
    for (int i = 0; i < kKeys; i += 2) batch.remove(key_of(i));
    REQUIRE(store_->write(batch).ok());
  }
  void check_filled() {
    for (int i = 0; i < kKeys; ++i) REQUIRE(store_->get(key_of(i)).ok() == (i % 2 == 1));
  }

  // Compacts everything on another thread, and runs `meanwhile` when the second table is created.
  // The first table is the memtable flush.
  void compact_and(const std::function<void()>& meanwhile, const HookedEnv::Hook& afterwards) {
    Event begun;
    Event done;
    Event compacted;
    std::atomic<int> tables = 0;
    env.set_hook([&](const std::string& file, const std::string& call) {
      if (file.ends_with(".ldb") && call == "create" && ++tables == 2) {
        begun.happen();
        done.await();
        // Give compact() time to return, in case the failure makes it return early.
        (void)compacted.await(300ms);
      }
      return leveldb::Status::OK();
    });
    std::thread compaction([&] {
      store_->compact("k", "l");
      compacted.happen();
    });
    const bool in_time = begun.await();
    env.set_hook(afterwards);
    if (in_time) meanwhile();
    done.happen();
    compaction.join();
    env.set_hook(nullptr);
    REQUIRE(in_time);
  }

  HookedEnv env;

 private:
  const std::size_t write_buffer_bytes_;
  std::string path_;
  std::unique_ptr<DurableEnv> durable_;
  std::unique_ptr<Store> store_;
};

leveldb::Status broken(const std::string& file) {
  return leveldb::Status::IOError(file, "Input/output error");
}

TEST_CASE("a sync that fails while a range is compacted stops the store, and nothing else") {
  Rig rig;
  rig.fill();
  std::atomic<int> failures = 0;
  rig.store().add_on_failed([&](const Status&) { ++failures; });

  rig.compact_and([&] { CHECK(rig.put("late").code() == ErrorCode::kUnavailable); },
                  [](const std::string& file, const std::string& call) {
                    return file.ends_with(".log") && call == "sync" ? broken(file)
                                                                    : leveldb::Status::OK();
                  });

  CHECK(failures == 1);
  CHECK(rig.store().failure().message().find(".log") != std::string::npos);
  CHECK(rig.put("later").code() == ErrorCode::kUnavailable);
  rig.check_filled();
  rig.store().compact("k", "l");  // returns without doing anything
  rig.close();
  rig.open();
  rig.check_filled();
}

TEST_CASE(
    "a memtable that cannot be written while a range is compacted stops the store, and nothing "
    "else") {
  Rig rig;
  rig.fill();
  std::atomic<int> more = 0;

  rig.compact_and(
      [&] {
        // Overfill the memtable, so that it is flushed during the compaction.
        while (more < 80 && rig.put("m" + std::to_string(more)).ok()) ++more;
      },
      [](const std::string& file, const std::string& call) {
        return file.ends_with(".ldb") && call == "append" ? broken(file) : leveldb::Status::OK();
      });

  CHECK(more == 80);
  CHECK(rig.store().failure().message().find(".ldb") != std::string::npos);
  CHECK(rig.put("later").code() == ErrorCode::kUnavailable);
  rig.check_filled();
  rig.close();
  rig.open();
  rig.check_filled();
  for (int i = 0; i < more; ++i) REQUIRE(rig.store().get("m" + std::to_string(i)).ok());
}

TEST_CASE("a compaction flushes what was removed, also while others write") {
  Rig rig(64 << 20);  // a memtable that these writes do not fill
  std::atomic<int> logs = 0;
  std::atomic<bool> stop = false;
  std::vector<std::thread> writers;
  for (int i = 0; i < 3; ++i) {
    writers.emplace_back([&rig, &stop, i] {
      while (!stop && rig.put("w" + std::to_string(i), "x").ok()) {
      }
    });
  }
  rig.env.set_hook([&](const std::string& file, const std::string& call) {
    logs += file.ends_with(".log") && call == "create" ? 1 : 0;
    return leveldb::Status::OK();
  });

  int without = 0;
  for (int i = 0; i < 60; ++i) {
    const int before = logs;
    rig.store().compact("k", "l");
    without += logs == before ? 1 : 0;
  }

  stop = true;
  for (std::thread& writer : writers) writer.join();
  rig.env.set_hook(nullptr);
  CHECK(without == 0);
}

TEST_CASE("a scan passes over what another thread writes meanwhile") {
  Rig rig;
  REQUIRE(rig.put("a").ok());
  REQUIRE(rig.put("z").ok());
  rig.close();
  rig.open();  // puts both in a table, so that the scan compares each newer key with "z"
  REQUIRE(rig.put("b").ok());
  std::jthread writer;
  std::atomic<bool> written = false;
  std::string seen;

  const Status scanned = rig.store().scan("a", "zz", [&](std::string_view key, std::string_view) {
    if (seen.empty()) {
      writer = std::jthread([&] {
        (void)rig.put("c");
        written.store(true, std::memory_order_relaxed);
      });
    }
    // Relaxed, so that for ThreadSanitizer nothing but LevelDB orders the write before the scan.
    while (!written.load(std::memory_order_relaxed)) std::this_thread::yield();
    seen += key;
    return true;
  });

  writer.join();
  CHECK(scanned.ok());
  CHECK(seen == "abz");
  CHECK(rig.store().get("c").ok());
}

}  // namespace
}  // namespace baton::compaction_test
