// Every screen as text that is kept in golden/, and the screens of the runbook and the README.
// After a wanted change, run tui/golden/update and read the difference.

#include <catch2/catch_test_macros.hpp>
#include <cstdlib>

#include "tui/linux_console.h"
#include "tui/steps_testing.h"
#include "tui/text.h"
#include "tui/view.h"

namespace rescue::tui {
namespace {

constexpr Size kLarge{43, 132};
constexpr Size kUsual{24, 80};
constexpr Size kGraphical{25, 80};  // VGA's text mode, and 1280x800 with the large font
constexpr const char* kProduct = "etcd-rescue 0.1.0";

std::string Joined(const Cells& cells, const std::function<char32_t(const Cell&)>& glyph) {
  std::string text;
  for (int row = 0; row < cells.size().rows; ++row) {
    std::u32string line;
    for (int column = 0; column < cells.size().columns; ++column) {
      line.push_back(glyph(cells.at(row, column)));
    }
    std::string utf8 = ToUtf8(line);
    utf8.erase(utf8.find_last_not_of(' ') + 1);
    text += utf8 + "\n";
  }
  return text;
}

// One letter a cell: how it looks, and not what it says.
char32_t LetterOfLook(const Look& look) {
  if (look.back == Colour::kBlue) return U'.';
  if (look.back == Colour::kBlack) return U'#';
  if (look.back == Colour::kRed) return U'R';
  if (look.back == Colour::kGreen) return U'G';
  if (look.front == Colour::kRed) return U'r';
  return look.front == Colour::kBlue ? U'b' : U' ';
}

std::string Glyphs(const View& view, Size size) {
  return Joined(Draw(view, size, kProduct).cells, [](const Cell& cell) { return cell.glyph; });
}

bool IsMain(const testing::Scene& scene) {
  return compat::Contains(testing::kMainScenes, scene.name);
}

const View& SceneNamed(const std::string& name) {
  const auto scene = std::ranges::find(testing::AllScenes(), name, &testing::Scene::name);
  INFO(name);
  REQUIRE(scene != testing::AllScenes().end());
  return scene->view;
}

std::string GoldenText(const testing::Scene& scene) {
  std::string text = "== 80x24\n" + Glyphs(scene.view, kUsual);
  if (!IsMain(scene)) return text;
  text += "== colours: on . blue, # black, R red, G green; on the panel: r red, b blue\n";
  text += Joined(Draw(scene.view, kUsual, kProduct).cells,
                 [](const Cell& cell) { return LetterOfLook(LookOf(cell.style, true)); });
  return text + "== 132x43\n" + Glyphs(scene.view, kLarge) + "== 60x20\n" +
         Glyphs(scene.view, kSmallest);
}

// ---- the picture in the README ----

constexpr int kCellWidth = 9;
constexpr int kCellHeight = 18;

// Returns the colours of the text and of its background. The console shows bold text as bright.
std::pair<std::string, std::string> SvgColours(const Look& look) {
  const auto code = [](Colour colour) {
    return fmt::format("#{}", kConsolePalette[static_cast<unsigned char>(colour)]);
  };
  return {look.bold ? "#ffffff" : code(look.front), code(look.back)};
}

// Every character has its own position, so that the reader's font does not matter.
std::string SvgRun(int row, int column, std::u32string_view run, const Look& look) {
  const auto [front, back] = SvgColours(look);
  std::string svg =
      fmt::format(R"(<rect x="{}" y="{}" width="{}" height="{}" fill="{}"/>)", column * kCellWidth,
                  row * kCellHeight, static_cast<int>(run.size()) * kCellWidth, kCellHeight, back);
  std::vector<int> positions;
  std::string text;
  for (const char32_t glyph : run) {
    const int x = column++ * kCellWidth;
    if (glyph == U' ') continue;
    positions.push_back(x);
    text += glyph == U'>'   ? "&gt;"
            : glyph == U'<' ? "&lt;"
            : glyph == U'&' ? "&amp;"
                            : ToUtf8({&glyph, 1});
  }
  if (text.empty()) return svg + "\n";
  return svg +
         fmt::format(R"(<text x="{}" y="{}" fill="{}">{}</text>)", fmt::join(positions, " "),
                     row * kCellHeight + 14, front, text) +
         "\n";
}

std::string ToSvg(const Cells& cells) {
  const auto [rows, columns] = cells.size();
  std::string svg = fmt::format(
      R"(<svg xmlns="http://www.w3.org/2000/svg" width="{}" height="{}" font-family="monospace" )"
      R"(font-size="15" shape-rendering="crispEdges">)"
      "\n",
      columns * kCellWidth, rows * kCellHeight);
  for (int row = 0; row < rows; ++row) {
    for (int begin = 0, end = 0; begin < columns; begin = end) {
      const Look look = LookOf(cells.at(row, begin).style, true);
      std::u32string run;
      for (; end < columns && LookOf(cells.at(row, end).style, true) == look; ++end) {
        run += cells.at(row, end).glyph;
      }
      svg += SvgRun(row, begin, run, look);
    }
  }
  return svg + "</svg>\n";
}

// ---- the runbook ----

// Draws the box of each screen into the code block behind its comment.
std::string WithScreens(std::string page) {
  constexpr std::string_view kMark = "<!-- screen: ";
  constexpr std::string_view kOpening = " -->\n```text\n";
  for (auto at = page.find(kMark); at != std::string::npos; at = page.find(kMark, at + 1)) {
    const std::size_t name = at + kMark.size();
    const std::size_t name_end = page.find(kOpening, name);
    const std::string screen = Glyphs(SceneNamed(page.substr(name, name_end - name)), kUsual);
    const std::size_t top = screen.rfind('\n', screen.find("┌")) + 1;
    const std::size_t block = name_end + kOpening.size();
    page.replace(block, page.find("```", block) - block,
                 screen.substr(top, screen.find('\n', screen.rfind("└")) + 1 - top));
  }
  return page;
}

std::filesystem::path InRepository(const std::string& path) {
  return rescue::testing::FixturePath("../../" + path);
}

std::string ReadText(const std::string& path) {
  return std::string(AsText(rescue::testing::ReadFileBytes(InRepository(path))));
}

void CheckKept(const std::string& path, const std::string& drawn) {
  INFO(path);
  if (std::getenv("ETCD_RESCUE_UPDATE_GOLDEN") != nullptr) {
    rescue::testing::WriteFileBytes(InRepository(path), AsBytes(drawn));
  }
  CHECK(ReadText(path) == drawn);
}

TEST_CASE("EveryScreenLooksAsItDidWhenItWasLookedAt") {
  for (const auto& scene : testing::AllScenes()) {
    CheckKept("tui/golden/" + scene.name + ".txt", GoldenText(scene));
    if (const char* const directory = std::getenv("ETCD_RESCUE_PICTURES")) {
      rescue::testing::WriteFileBytes(fmt::format("{}/{}.svg", directory, scene.name),
                                      AsBytes(ToSvg(Draw(scene.view, kUsual, kProduct).cells)));
    }
  }
  const std::string runbook = "rescue/manual/runbook-image.md";
  CheckKept(runbook, WithScreens(ReadText(runbook)));
  CheckKept("image/screens/wizard.svg",
            ToSvg(Draw(SceneNamed("situation"), kGraphical, kProduct).cells));
}

TEST_CASE("NoScreenHasToBeScrolledAt80x24") {
  for (const auto& scene : testing::AllScenes()) {
    const std::string drawn = Glyphs(scene.view, kUsual);
    INFO(drawn);
    for (const char* const mark : {"more lines", "v\n", "^\n"}) CHECK_FALSE(drawn.contains(mark));
  }
}

TEST_CASE("NoScreenNamesAnOptionOrALongName") {
  for (const auto& scene : testing::AllScenes()) {
    View view = scene.view;
    std::erase_if(view.body, [](const Line& line) { return line.style == Style::kCommand; });
    const std::string text = testing::TextOf(view);
    INFO(text);
    CHECK_FALSE(text.contains("--"));
    CHECK_FALSE(text.contains("constell-"));
  }
}

TEST_CASE("ALargeConsoleHasTheBoxInItsMiddle") {
  const Cells cells = Draw(SceneNamed("situation"), {50, 160}, kProduct).cells;
  std::vector<Position> corners;
  for (int cell = 0; cell < 50 * 160; ++cell) {
    const char32_t glyph = cells.at(cell / 160, cell % 160).glyph;
    if (glyph == U'┌' || glyph == U'┘') corners.push_back({cell / 160, cell % 160});
  }
  REQUIRE(corners.size() == 2);
  CHECK(corners[0].column == 159 - corners[1].column);
  CHECK(std::abs(corners[0].row - (49 - corners[1].row)) <= 1);
}

TEST_CASE("OnAConsoleWithoutAClipboardEveryRowStaysInsideTheFrame") {
  for (const auto& scene : testing::AllScenes()) {
    View view = scene.view;
    view.can_be_copied = false;
    for (const Size size : {kSmallest, kGraphical, kLarge}) {
      const std::string drawn = Glyphs(view, size);
      INFO(drawn);
      CHECK(drawn.find("└") == drawn.rfind("└"));
      CHECK_FALSE(drawn.contains("\nage -a"));
    }
  }
}

// Some terminals copy the coloured cells at the end of a row as spaces.
TEST_CASE("TheAgeCommandCanBeCopiedAtEveryWidth") {
  const View& view = SceneNamed("secret");
  const std::string command = std::ranges::find(view.body, Style::kCommand, &Line::style)->text;
  for (int columns = kSmallest.columns; columns <= 200; ++columns) {
    const Cells cells = Draw(view, {24, columns}, kProduct).cells;
    std::u32string copied;
    for (int row = 0; row < 24; ++row) {
      for (int column = 0; column < columns; ++column) {
        const Cell& cell = cells.at(row, column);
        const bool continues = cell.glyph == U'\\' && column == columns - 1;
        const bool is_repeated_space = cell.glyph == U' ' && copied.ends_with(U' ');
        if (cell.style == Style::kCommand && !continues && !is_repeated_space) copied += cell.glyph;
      }
    }
    CAPTURE(columns);
    CHECK(Trimmed(ToUtf8(copied)) == command);
  }
}

TEST_CASE("EveryScreenFitsInEverySize") {
  for (const auto& scene : testing::AllScenes()) {
    const View view = scene.view;
    for (int rows = kSmallest.rows; rows <= 60; rows += 8) {
      for (int columns = kSmallest.columns; columns <= 200; columns += 28) {
        const Frame frame = Draw(view, {rows, columns}, "etcd-rescue 0.1.0");
        INFO(scene.name << " " << columns << "x" << rows);
        // What has the focus can be seen: the cursor, or the mark of a choice.
        bool seen = view.focus < 0 || frame.cells.cursor.has_value();
        for (int row = 0; row < rows && !seen; ++row) {
          for (int column = 0; column < columns && !seen; ++column) {
            seen = frame.cells.at(row, column).style == Style::kFocus;
          }
        }
        CHECK(seen);
        CHECK(frame.first_row + frame.page <= std::max(frame.body_rows, frame.page));
      }
    }
  }
}

// Somebody who sees no colours reads the same: good and bad are said in words.
TEST_CASE("NoMeaningIsInAColourAlone") {
  for (const auto& scene : testing::AllScenes()) {
    const Frame frame = Draw(scene.view, {43, 132}, "etcd-rescue 0.1.0");
    for (int row = 1; row < 42; ++row) {
      for (int column = 0; column < 132; ++column) {
        const Style style = frame.cells.at(row, column).style;
        if (style != Style::kGood && style != Style::kWarn && style != Style::kBad) continue;
        // Without colours these stand out as well.
        CHECK(LookOf(style, false) != LookOf(Style::kPlain, false));
      }
    }
  }
}

}  // namespace
}  // namespace rescue::tui
