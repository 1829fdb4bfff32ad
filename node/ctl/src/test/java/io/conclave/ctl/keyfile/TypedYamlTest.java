package io.conclave.ctl.keyfile;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/**
 * What people type into a file is stored as they meant it, or a warning or refusal names its line.
 */
final class TypedYamlTest {
  private static final List<String> PIECES =
      List.of(
          "a|Xy7|5|0|/b|no|~| | | |\t|:|#|'|\"|\\|-|---|?|&|*|!|!!str|{|}|[|]|,|>|+|%|@|`|=|é|😀|\u00a0|\u200b|\u2028"
              .split("\\|", -1));

  /** The notations that the manual lists for one line: quotes, a comment and a tag. */
  private static final Pattern NOTATION =
      Pattern.compile("(?s)('.*'|\".*\")([ \t]+#.*)?|[^#&*].*[ \t]#+[ \t].+|!!str[ \t].+");

  private static final class Keys implements KeyFile.Visitor {
    final Map<String, String> all = new LinkedHashMap<>();
    final List<Long> warnings = new ArrayList<>();

    @Override
    public void entry(Bytes key, Bytes value, long line) {
      all.put(key.utf8(), value.utf8());
    }

    @Override
    public void leased(Bytes key) {
      throw new AssertionError(key);
    }

    @Override
    public void partial() {
      throw new AssertionError();
    }

    @Override
    public void warning(long line, String text) {
      warnings.add(line);
    }
  }

  private static Keys read(String file) throws IOException {
    var keys = new Keys();
    KeyFile.read(new ByteArrayInputStream(file.getBytes(UTF_8)), keys);
    return keys;
  }

  private static String typed(Random random, String... more) {
    List<String> pieces = new ArrayList<>(PIECES);
    pieces.add("|");
    pieces.addAll(List.of(more));
    var text = new StringBuilder();
    for (int i = random.nextInt(1, 7); i > 0; i--) {
      text.append(pieces.get(random.nextInt(pieces.size())));
    }
    return text.toString();
  }

  @Test
  void typedTextIsStoredOrRefusedWithASpellingThatStoresIt() throws IOException {
    var random = new Random(1);
    int stored = 0;
    int spelled = 0;
    for (int i = 0; i < 20_000; i++) {
      String text = typed(random).replaceAll("^[ \t]+|[ \t]+\\z", "");
      var meant = Map.of("/a", "1", "/b", text, "/c", "it's \"3\"");
      String file = "/a: 1\n/b: %s\n/c: it's \"3\"\n";
      try {
        Keys read = read(file.formatted(text));
        Map<String, String> keys = read.all;
        assertEquals(meant.keySet(), keys.keySet(), text);
        assertTrue(
            keys.equals(meant) || NOTATION.matcher(text).matches() || read.warnings.contains(2L),
            text);
        stored++;
      } catch (MalformedKeyFile refused) {
        String message = String.valueOf(refused.getMessage());
        assertTrue(message.startsWith("line 2: "), text + " " + message);
        String spelling = message.substring(refused.withoutValues().length());
        if (spelling.startsWith(", as in ")) {
          assertEquals(meant, read(file.formatted(spelling.substring(", as in ".length()))).all);
          spelled++;
        }
      }
    }
    assertTrue(stored > 5_000 && spelled > 5_000, stored + " stored, " + spelled + " spelled");
  }

  @Test
  void aTypedKeyIsStoredOrRefused() throws IOException {
    var random = new Random(2);
    for (int i = 0; i < 20_000; i++) {
      String key = ("/" + typed(random)).replaceAll("[ \t]+\\z", "");
      try {
        Map<String, String> keys = read(key + ": v\n").all;
        assertTrue(keys.equals(Map.of(key, "v")) || key.matches("(?s).*:[ \t].*#.*"), key);
      } catch (MalformedKeyFile refused) {
        assertTrue(refused.withoutValues().startsWith("line 1: "), key);
      }
    }
  }

  @Test
  void theOutputOfAnotherProgramIsReadInEveryStyle() throws IOException {
    var random = new Random(3);
    for (int i = 0; i < 2_000; i++) {
      var options = new DumperOptions();
      options.setDefaultScalarStyle(
          List.of(
                  DumperOptions.ScalarStyle.PLAIN,
                  DumperOptions.ScalarStyle.SINGLE_QUOTED,
                  DumperOptions.ScalarStyle.DOUBLE_QUOTED,
                  DumperOptions.ScalarStyle.LITERAL,
                  DumperOptions.ScalarStyle.FOLDED)
              .get(random.nextInt(5)));
      options.setDefaultFlowStyle(
          i % 4 == 0 ? DumperOptions.FlowStyle.FLOW : DumperOptions.FlowStyle.BLOCK);
      options.setWidth(10);
      options.setExplicitStart(i % 4 == 0 || random.nextBoolean());
      Map<String, String> keys = new LinkedHashMap<>();
      for (int n = 0; n < 3; n++) {
        String value = typed(random, "\n", "\n", " w ") + "v" + typed(random, "\n", "\n", " w ");
        // That program follows YAML 1.1, in which this character ends a line.
        keys.put("/k" + n, value.replace("\u2028", ""));
      }
      String file = new Yaml(options).dump(keys);
      try {
        // Its writer also folds an indented first line, which its own reader keeps apart.
        assertEquals(new Yaml().<Map<String, String>>load(file), read(file).all, file);
      } catch (MalformedKeyFile refused) {
        throw new AssertionError(file, refused);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"|2+", "|+2", ">2+", "|+", ">+", "|4+ # why"})
  void aBlockThatKeepsItsLineBreaksNeedsNoText(String header) throws IOException {
    for (String value : List.of("\n", "\n\n\n")) {
      for (String rest : List.of("", "...\n", "/z: 1\n")) {
        Keys read = read("/k: " + header + "\n" + value + rest);
        assertEquals(value, read.all.get("/k"));
        assertEquals(List.of(), read.warnings);
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '¦',
      quoteCharacter = '´',
      textBlock =
          """
          a:→1↵→↵b: 'x'→# why                 ¦ {a=1, b=x}             ¦ []
          a: "\\/\\x41\\u00e9\\U0001F600"     ¦ {a=/Aé😀}              ¦ []
          %YAML 1.2↵---↵  a: 1↵  b:↵...       ¦ {a=1, b=}              ¦ []
          a: &v x↵b: *v                       ¦ {a=x, b=x}             ¦ []
          a: # why↵  x                        ¦ {a=x}                  ¦ []
          a: >-↵  x↵  y↵b: 1                  ¦ {a=x y, b=1}           ¦ []
          # c↵{"a": "!!binary QQ==", b: 2,}   ¦ {a=A, b=2}             ¦ []
          a: x↵  y                            ¦ {a=x y}                ¦ [1]
          a: "C:\\\\x\\bin"                   ¦ {a=C:\\x\bin}          ¦ [1]
          a: 1↵// b: 2                        ¦ {a=1, // b=2}          ¦ [2]
          a: Room #5                          ¦ {a=Room}               ¦ [1]
          a: 'x'#why                          ¦ {a=x}                  ¦ [1]
          a: x↵  #b: 2↵c: 3                   ¦ {a=x, c=3}             ¦ [2]
          a:↵  #b: 2↵c: 3                     ¦ {a=, c=3}              ¦ [1]
          a:↵  #why↵  x                       ¦ {a=x}                  ¦ [1]
          a: # none↵b: !!str                  ¦ {a=, b=}               ¦ [1, 2]
          a: |↵↵b: 1                          ¦ {a=, b=1}              ¦ [1]
          a: >-↵    x↵  # y↵b: 1              ¦ {a=x, b=1}             ¦ [3]
          a: '{↵"x": 1↵}'                     ¦ {a={ "x": 1 }}         ¦ [1]
          a: &copy 2027↵b: 1                  ¦ {a=2027, b=1}          ¦ [1]
          a: 1↵/\u200bb: 2                    ¦ {a=1, /\u200bb=2}      ¦ [2]
          {a: -, b: # why↵ 2, ? c↵ d↵ : 3}    ¦ {a=-, b=2, c d=3}      ¦ [2]
          --- !!map↵a: !<tag:yaml.org,2002:str> 1 ¦ {a=1}              ¦ []
          """)
  void aLegalSpellingIsRead(String file, String keys, String warnings) throws IOException {
    Keys read = read(file.replace('↵', '\n').replace('→', '\t'));
    assertEquals(keys, read.all.toString());
    assertEquals(warnings, read.warnings.toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '¦',
      quoteCharacter = '´',
      textBlock =
          """
          a: #ff0000                  ¦ line 1: # begins a comment
          a:↵  #ff0000↵b: 1           ¦ line 1: # begins a comment
          a: #1 fan↵b: 1              ¦ line 1: # begins a comment
          a: >5↵b: 1                  ¦ line 1: > begins a block
          a: >5↵↵b: 1                 ¦ line 1: > begins a block
          a: >+5↵b: 1                 ¦ line 1: > begins a block
          a: |↵    x↵  y              ¦ line 3: the line is indented less
          a: &Xy7:q2↵b: 1             ¦ line 1: & begins an anchor
          [{"key": "a", "flags": 0}]  ¦ line 1: the file is a list, as in an export
          a: 'tis↵b: 2↵c: dogs'       ¦ line 1: the quote is not closed
          a:↵{"b": 1}                 ¦ line 2: a value must be text
          {↵// "a": "1",↵"b": "2"}    ¦ line 2: JSON has no comments
          {a: 1,2}                    ¦ line 1: this is no mapping
          ---↵{"a": null}             ¦ line 2: null is no value
          a: "C:\\Users"              ¦ line 1: an escape names no character
          """)
  void aSpellingThatWouldLoseTextIsRefused(String file, String error) {
    var refused = assertThrows(MalformedKeyFile.class, () -> read(file.replace('↵', '\n')));
    assertTrue(refused.withoutValues().startsWith(error), refused::getMessage);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '¦',
      quoteCharacter = '´',
      textBlock =
          """
          a: "     ¦ ´↵ X´    ¦ line 1: the text that begins here
          a: |     ¦ ´↵ X´    ¦ line 1: the text that begins here
          a: x     ¦ X        ¦ line 1: the line has more than
          {"a": "  ¦ X        ¦ line 1: the text that begins here
          a: &v X  ¦ ↵b: *v   ¦ line 336: the anchors and aliases
          """)
  void endlessInputIsRefused(String start, String repeated, String error) {
    byte[] piece = expanded(repeated);
    var endless =
        new InputStream() {
          private int next;

          @Override
          public int read() {
            next %= piece.length;
            return piece[next++];
          }

          @Override
          public int read(byte[] into, int offset, int length) {
            for (int i = 0; i < length; i++) {
              into[offset + i] = (byte) read();
            }
            return length;
          }
        };
    var file = new SequenceInputStream(new ByteArrayInputStream(expanded(start)), endless);
    var refused = assertThrows(MalformedKeyFile.class, () -> KeyFile.read(file, new Keys()));
    assertTrue(refused.withoutValues().startsWith(error), refused::getMessage);
  }

  private static byte[] expanded(String text) {
    return text.replace('↵', '\n').replace("X", "x".repeat(100_000)).getBytes(UTF_8);
  }
}
