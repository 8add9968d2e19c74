// A plugin for clang-tidy that spares it the libraries. scripts/lint/tidy.py builds and loads it.
//
// clang-tidy parses and examines all that a unit includes, and drops the findings in other files
// afterwards. With this plugin it examines only the files named by -fplugin-arg-scope-FILE, and the
// parser skips the function bodies of system headers where it can.
//
// That limits two checks. bugprone-exception-escape misses an exception that is thrown in, or
// passes through, a skipped body. bugprone-forward-declaration-namespace misses a definition that
// is outside the named files.
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <clang/AST/ASTConsumer.h>
#include <clang/AST/ASTContext.h>
#include <clang/Frontend/CompilerInstance.h>
#include <clang/Frontend/FrontendPluginRegistry.h>

namespace {

class Scope final : public clang::ASTConsumer {
 public:
  Scope(clang::SourceManager& sources, std::vector<std::string> paths)
      : sources_(sources), paths_(std::move(paths)) {}

  bool shouldSkipFunctionBody(clang::Decl* function) override {
    return sources_.isInSystemHeader(function->getLocation());
  }

  void HandleTranslationUnit(clang::ASTContext& context) override {
    clang::DiagnosticsEngine& errors = context.getDiagnostics();
    const std::set<clang::FileID> files = wanted_files(errors);
    std::vector<clang::Decl*> scope;
    for (clang::Decl* declaration : context.getTranslationUnitDecl()->decls()) {
      const clang::SourceLocation place = sources_.getExpansionLoc(declaration->getLocation());
      if (files.contains(sources_.getFileID(place))) scope.push_back(declaration);
    }
    if (errors.hasErrorOccurred()) scope.clear();
    context.setTraversalScope(scope);
  }

 private:
  // A file would pass unseen if an #if left it out, or if the line filter met it by another name.
  std::set<clang::FileID> wanted_files(clang::DiagnosticsEngine& errors) const {
    const unsigned missing =
        errors.getCustomDiagID(clang::DiagnosticsEngine::Error, "%0 is not included by this name");
    std::set<clang::FileID> files;
    for (const std::string& path : paths_) {
      const clang::OptionalFileEntryRef entry = sources_.getFileManager().getOptionalFileRef(path);
      const clang::FileID file = entry ? sources_.translateFile(*entry) : clang::FileID();
      if (sources_.getFilename(sources_.getLocForStartOfFile(file)) == path) {
        files.insert(file);
      } else {
        errors.Report(missing) << path;
      }
    }
    return files;
  }

  clang::SourceManager& sources_;
  std::vector<std::string> paths_;
};

class ScopeAction final : public clang::PluginASTAction {
 public:
  ActionType getActionType() override { return AddBeforeMainAction; }

  bool ParseArgs(const clang::CompilerInstance&, const std::vector<std::string>& paths) override {
    paths_ = paths;
    return true;
  }

  std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance& compiler,
                                                        llvm::StringRef) override {
    compiler.getFrontendOpts().SkipFunctionBodies = true;
    return std::make_unique<Scope>(compiler.getSourceManager(), paths_);
  }

 private:
  std::vector<std::string> paths_;
};

const clang::FrontendPluginRegistry::Add<ScopeAction> kRegistered("scope", "only the named files");

}  // namespace
