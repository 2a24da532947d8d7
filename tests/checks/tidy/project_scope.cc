// A clang plugin that limits clang-tidy to the declarations in our own files, and runs the check of dangling_ranges.h on them.
//
// clang-tidy 19 runs every check on all system headers and then discards the findings. With the
// standard library, fmt and nlohmann-json that takes 40 seconds for each library. The bodies of
// unchanged functions are not even parsed, because their findings would be discarded too.
#include <clang/AST/ASTConsumer.h>
#include <clang/AST/ASTContext.h>
#include <clang/Frontend/CompilerInstance.h>
#include <clang/Frontend/FrontendPluginRegistry.h>

#include "changed_functions.h"
#include "dangling_ranges.h"

namespace {

class ScopeSetter final : public clang::ASTConsumer {
 public:
  bool shouldSkipFunctionBody(clang::Decl* function) override {
    return !changed_.Contains(*function);
  }

  void HandleTranslationUnit(clang::ASTContext& context) override {
    const clang::SourceManager& sources = context.getSourceManager();
    std::vector<clang::Decl*> ours;
    // What came from a precompiled header is not even loaded.
    for (clang::Decl* declaration : context.getTranslationUnitDecl()->noload_decls()) {
      const clang::SourceLocation place = sources.getExpansionLoc(declaration->getLocation());
      if (place.isValid() && !sources.isInSystemHeader(place)) ours.push_back(declaration);
    }
    context.setTraversalScope(ours);
    DanglingRanges(context.getDiagnostics()).TraverseAST(context);
  }

 private:
  ChangedFunctions changed_;
};

class ProjectScope final : public clang::PluginASTAction {
 public:
  std::unique_ptr<clang::ASTConsumer> CreateASTConsumer(clang::CompilerInstance& compiler,
                                                        llvm::StringRef /*file*/) override {
    compiler.getFrontendOpts().SkipFunctionBodies = true;
    return std::make_unique<ScopeSetter>();
  }
  bool ParseArgs(const clang::CompilerInstance& /*compiler*/,
                 const std::vector<std::string>& /*arguments*/) override {
    return true;
  }
  ActionType getActionType() override { return AddBeforeMainAction; }
};

const clang::FrontendPluginRegistry::Add<ProjectScope> kRegistration(
    "project-scope", "limits the traversal of the AST to declarations outside system headers");

}  // namespace
