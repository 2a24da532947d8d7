// Rejects a loop such as `for (auto& edit : MakePlan().value())`. C++23 keeps the temporary alive,
// so clang's sanitizers find nothing, but GCC before version 15 destroys it before the loop begins.
#pragma once

#include <clang/AST/ASTContext.h>
#include <clang/AST/RecursiveASTVisitor.h>

class DanglingRanges final : public clang::RecursiveASTVisitor<DanglingRanges> {
 public:
  explicit DanglingRanges(clang::DiagnosticsEngine& diagnostics) : diagnostics_(diagnostics) {}

  bool VisitCXXForRangeStmt(clang::CXXForRangeStmt* loop) {
    const clang::Expr* range = loop->getRangeInit()->IgnoreImplicit();
    // A field of a temporary keeps the whole temporary alive.
    range = range->skipRValueSubobjectAdjustments()->IgnoreImplicit();
    if ((range->isGLValue() || HoldsViews(range->getType())) && UsesTemporary(range)) {
      diagnostics_.Report(
          loop->getColonLoc(),
          diagnostics_.getCustomDiagID(clang::DiagnosticsEngine::Error,
                                       "GCC destroys a temporary of this range before the loop; "
                                       "store it in a variable"));
    }
    return true;
  }

 private:
  static bool HoldsViews(clang::QualType type) {
    const std::string text = type.getCanonicalType().getAsString();
    const llvm::StringRef name = text;
    // The pointers in a braced list are string literals.
    if (name.contains("initializer_list<")) return name.contains("_view<");
    return !name.contains("owning_view<") && (name.contains("_view<") || name.contains("span<") ||
                                              name.contains("proxy<") || name.contains('*'));
  }

  static bool UsesTemporary(const clang::Stmt* part) {
    if (part == nullptr || llvm::isa<clang::LambdaExpr>(part)) return false;
    if (const auto* temporary = llvm::dyn_cast<clang::MaterializeTemporaryExpr>(part)) {
      const clang::CXXRecordDecl* const type = temporary->getType()->getAsCXXRecordDecl();
      if (type != nullptr && type->hasNonTrivialDestructor()) return true;
    }
    // The result of a method refers to its object, and not to an argument such as a key.
    if (const auto* call = llvm::dyn_cast<clang::CXXMemberCallExpr>(part)) {
      return UsesTemporary(call->getImplicitObjectArgument());
    }
    if (const auto* call = llvm::dyn_cast<clang::CXXOperatorCallExpr>(part)) {
      return UsesTemporary(call->getArg(0));
    }
    return llvm::any_of(part->children(), UsesTemporary);
  }

  clang::DiagnosticsEngine& diagnostics_;
};
