// Records what java.util.regex answers for a table of patterns:
//   java testing/golden/tools/Patterns.java > testing/golden/java/patterns.jsonl
// The patterns have no comma, slash or space, which some settings take for separators.
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Collectors;

public class Patterns {
  static final List<String> NAMES = List.of(
      "orders-eu", "ORDERS-EU", "Orders-eu", "orders.eu", "orders", "orders-12", "order", "_schemas", "aab", "abab",
      "a\u00a0b", "a\tb", "\u00e9t\u00e9", "\u00c9T\u00c9", "\u03b1\u03b2", "a]", "a&b", "Qorders");

  static final List<String> PATTERNS = List.of(
      "orders.*", "order|orders", "orders\\-.*", "^orders$", "\\Aorders\\z", "orders\\Z", "\\Qorders.eu\\E", "\\Qorders.\\E.*",
      "\\p{Alpha}+-eu", "\\p{Lower}+\\p{Punct}\\p{Digit}{2}", "\\P{Upper}+", "\\p{javaLowerCase}+", "\\p{L}+", "\\p{IsGreek}+",
      "\\p{IsAlphabetic}+", "(?i)ORDERS.*", "O(?i)RDERS-EU", "(?i:o)rders-eu", "(?i)orders(?-i)-eu", "(?i)\u00e9t\u00e9",
      "(?iu)\u00e9t\u00e9", "(?U)\\w+", "\\w+", "a\\sb", "a\\hb", "(?x)orders#comment", "[a-z&&[^e-z]]+", "[a-c[x-z]]+",
      "[^a-c[o]].*", "[]a]+", "[\\w-.]+", "[a&b]+", "[[:alpha:]]+", "\\x6frders", "\\x{6f}rder", "\\0157rders", "\\u006frders",
      "a++b", "a*+ab", "[a-z]++s", "(?>order|orders)", "(?>a+)(b)", "(ab)\\1", "(?<pair>ab)\\k<pair>", "(?i)(AB)\\1",
      "(?!_).*", ".*(?<!-eu)", "(\\w+)-(?<region>\\w+)", "(\\w+-?)+", "(.*?)(\\d*)?", "(a+)+c", "\\bord\\w*",
      "(", "a)", "[a", "*a", "a{", "[z-a]", "\\y", "(?z)a", "\\p{Nothing}",
      "\\p{InGreek}+", "\\Gorders", "\\X+", "(a)?\\1b");

  public static void main(String[] arguments) {
    var out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    out.println("{\"names\":" + list(Patterns::json) + "}");
    for (String source : PATTERNS) {
      try {
        Pattern pattern = Pattern.compile(source);
        Pattern caseless = Pattern.compile(source, Pattern.CASE_INSENSITIVE);
        String replacement = "<$0" + (pattern.matcher("").groupCount() > 0 ? "\\$$1" : "") + (source.contains("<region>") ? "${region}" : "") + ">";
        out.println("{\"pattern\":" + json(source) + ",\"matches\":" + list(name -> "" + pattern.matcher(name).matches())
            + ",\"matchesIgnoringCase\":" + list(name -> "" + caseless.matcher(name).matches())
            + ",\"replacement\":" + json(replacement)
            + ",\"replaceAll\":" + list(name -> json(pattern.matcher(name).replaceAll(replacement)))
            + ",\"replaceFirst\":" + list(name -> json(pattern.matcher(name).replaceFirst(replacement))) + "}");
      } catch (PatternSyntaxException error) {
        out.println("{\"pattern\":" + json(source) + ",\"error\":" + json(error.getDescription()) + "}");
      }
    }
  }

  static String list(Function<String, String> answer) {
    return NAMES.stream().map(answer).collect(Collectors.joining(",", "[", "]"));
  }

  static String json(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\t", "\\t") + '"';
  }
}
