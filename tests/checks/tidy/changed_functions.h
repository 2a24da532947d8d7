// Decides, before its body is parsed, whether a function has a changed line.
#pragma once

#include <clang/AST/ASTContext.h>
#include <clang/Lex/Lexer.h>

#include <cstdlib>
#include <map>
#include <sstream>

class ChangedFunctions {
 public:
  // Each line of the variable is "FIRST LAST PATH". Without it, every function counts as changed.
  ChangedFunctions() {
    const char* const text = std::getenv("TIDY_CHANGED_LINES");
    std::istringstream input(text == nullptr ? "" : text);
    Lines lines;
    std::string path;
    while (std::getline(input >> lines.first >> lines.last >> std::ws, path)) {
      changes_[path].push_back(lines);
    }
  }

  bool Contains(const clang::Decl& function) const {
    if (changes_.empty()) return true;
    const clang::SourceManager& sources = function.getASTContext().getSourceManager();
    const clang::SourceLocation start = sources.getExpansionLoc(function.getBeginLoc());
    const auto file = sources.getFileEntryRefForID(sources.getFileID(start));
    if (!file) return true;
    const auto found = changes_.find(sources.getFileManager().getCanonicalName(*file).str());
    if (found == changes_.end()) return false;
    const Lines extent = ExtentFrom(start, function.getASTContext());
    return llvm::any_of(found->second, [&](const Lines& changed) {
      return changed.first <= extent.last && changed.last >= extent.first;
    });
  }

 private:
  struct Lines {
    unsigned first = 0;
    unsigned last = 0;
  };

  // The body ends with an outermost closing brace. After a brace of a default argument or of a
  // member's initializer, the declaration continues with one of three tokens.
  static Lines ExtentFrom(clang::SourceLocation start, const clang::ASTContext& context) {
    namespace tok = clang::tok;
    const clang::SourceManager& sources = context.getSourceManager();
    const auto [file, offset] = sources.getDecomposedLoc(start);
    const llvm::StringRef text = sources.getBufferData(file);
    clang::Lexer lexer(sources.getLocForStartOfFile(file), context.getLangOpts(), text.begin(),
                       text.begin() + offset, text.end());
    clang::Token previous{};
    clang::Token token{};
    int depth = 0;
    while (!lexer.LexFromRawLexer(token)) {
      const bool continues = token.isOneOf(tok::comma, tok::r_paren, tok::l_brace);
      if (depth <= 0 && previous.is(tok::r_brace) && !continues) {
        return {sources.getSpellingLineNumber(start),
                sources.getSpellingLineNumber(previous.getLocation())};
      }
      if (token.is(tok::l_brace)) ++depth;
      if (token.is(tok::r_brace)) --depth;
      previous = token;
    }
    return {sources.getSpellingLineNumber(start), std::numeric_limits<unsigned>::max()};
  }

  std::map<std::string, std::vector<Lines>> changes_;
};
