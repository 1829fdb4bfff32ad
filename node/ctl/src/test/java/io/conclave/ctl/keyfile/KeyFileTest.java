package io.conclave.ctl.keyfile;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

final class KeyFileTest {
  private static final List<Function<PrintStream, KeyWriter>> FORMATS =
      List.of(KeyWriter::yaml, KeyWriter::json);

  private static final List<String> PIECES =
      List.of(
          "a",
          "/b",
          "no",
          "010",
          "1.10",
          "~",
          " ",
          "  ",
          "\n",
          "\n",
          "\r\n",
          "\t",
          ":",
          "#",
          "'",
          "\"",
          "\\",
          "-",
          "---",
          "...",
          "?",
          "&",
          "*",
          "{",
          "|",
          "%",
          "é",
          "😀",
          "\u0085",
          "\u00a0",
          "\u2028",
          "\uFEFF",
          "\uFFFD",
          "\uFFFF",
          "\033",
          "\177",
          "\0",
          "!!binary ",
          KeyFile.BEGIN,
          KeyFile.END);

  private static final class Entries implements KeyFile.Visitor {
    final Map<Bytes, Bytes> all = new TreeMap<>();
    final List<String> others = new ArrayList<>();

    @Override
    public void entry(Bytes key, Bytes value, long line) {
      all.put(key, value);
    }

    @Override
    public void leased(Bytes key) {
      others.add("leased " + key.utf8());
    }

    @Override
    public void warning(long line, String text) {
      others.add("warning " + line);
    }

    @Override
    public void partial() {
      others.add("partial");
    }
  }

  private static Entries read(byte[] file) throws IOException {
    var entries = new Entries();
    KeyFile.read(new ByteArrayInputStream(file), entries);
    return entries;
  }

  private static Map<String, String> texts(byte[] file) throws IOException {
    Map<String, String> texts = new HashMap<>();
    read(file).all.forEach((key, value) -> texts.put(key.utf8(), value.utf8()));
    return texts;
  }

  private static byte[] dump(Map<Bytes, Bytes> keys, Function<PrintStream, KeyWriter> format) {
    var file = new ByteArrayOutputStream();
    KeyWriter writer = format.apply(new PrintStream(file, true, UTF_8));
    keys.forEach(writer::write);
    writer.end();
    return file.toByteArray();
  }

  private static Bytes randomBytes(Random random, int repeatsMax) {
    if (random.nextInt(10) == 0) {
      byte[] binary = new byte[random.nextInt(200)];
      random.nextBytes(binary);
      return Bytes.adopt(binary);
    }
    var text = new StringBuilder();
    for (int i = random.nextInt(6); i > 0; i--) {
      text.append(
          PIECES
              .get(random.nextInt(PIECES.size()))
              .repeat(random.nextInt(200) == 0 ? repeatsMax : 1));
    }
    return Bytes.utf8(text.toString());
  }

  @Test
  @Tag("gate")
  void anyBytesSurviveBothFormatsAndTheUsualEditors() throws IOException {
    var random = new Random(1);
    Map<Bytes, Bytes> keys = new TreeMap<>();
    for (int i = 0; i < 6000; i++) {
      keys.put(randomBytes(random, 1200), randomBytes(random, 17_000));
    }
    for (var format : FORMATS) {
      String file = new String(dump(keys, format), UTF_8);
      String windows = "\uFEFF" + file.replace("\n", "\r\n");
      assertFalse(file.contains(" \n") || file.contains("\t\n"));
      for (byte[] saved :
          List.of(file.getBytes(UTF_8), windows.getBytes(UTF_8), windows.getBytes(UTF_16LE))) {
        Map<Bytes, Bytes> loaded = read(saved).all;
        keys.forEach((key, value) -> assertEquals(value, loaded.get(key), key::toString));
        assertEquals(keys.size(), loaded.size());
      }
    }
  }

  /** Returns the keys of the released dumps, which use every notation. Never change them. */
  private static Map<Bytes, Bytes> releasedKeys() {
    Map<Bytes, Bytes> keys = new TreeMap<>();
    BiConsumer<String, String> text = (key, value) -> keys.put(Bytes.utf8(key), Bytes.utf8(value));
    text.accept("/plain", "grüße 世界 😀");
    text.accept("/empty", "");
    text.accept("/keyword", "no");
    text.accept("/number", "010");
    text.accept("/quoted: key", "it's # no \"comment\"");
    text.accept("/escaped\n", "\t\033\\\u0085\u2028\uFEFF");
    text.accept("/block", "one\n\n\ttwo\n");
    text.accept("/block/indented", " one\ntwo");
    text.accept("/block/with-the-end", "# End of the dump.\n");
    text.accept("/broken", "one \r\n two\n\n");
    text.accept("/looks-binary", "!!binary AA==");
    text.accept("/long-key/" + "k".repeat(1000), "v");
    text.accept("/long-line", "v".repeat(16_400));
    text.accept("/binary", "\0".repeat(60));
    keys.put(Bytes.copyOf(new byte[] {'k', -1}), Bytes.copyOf(new byte[] {0, -1}));
    return keys;
  }

  /** Users keep dumps in Git, where another notation would show as a change of the keys. */
  @ParameterizedTest
  @ValueSource(strings = {"dump-1.4.0.yaml", "dump-1.4.0.json"})
  void aReleasedDumpIsReadAndWrittenUnchanged(String name) throws IOException {
    byte[] released = Files.readAllBytes(Path.of("src/test/resources", name));
    assertEquals(releasedKeys(), read(released).all);
    byte[] now = dump(releasedKeys(), name.endsWith(".yaml") ? KeyWriter::yaml : KeyWriter::json);
    assertEquals(new String(released, UTF_8), new String(now, UTF_8));
  }

  @Test
  void textIsReadableAndOtherParsersFindStrings() {
    Map<String, String> texts =
        new TreeMap<>(
            Map.of(
                "/a",
                "no",
                "/b",
                "010",
                "/c",
                "x: 1\ny: 2\n",
                "/d",
                "http://h:80/",
                "/e",
                "{\"n\":1}",
                "/f",
                ""));
    Map<Bytes, Bytes> keys = new TreeMap<>();
    texts.forEach((key, value) -> keys.put(Bytes.utf8(key), Bytes.utf8(value)));
    String file = new String(dump(keys, KeyWriter::yaml), UTF_8);
    assertEquals(
        """
        /a: 'no'
        /b: '010'
        /c: |
          x: 1
          y: 2
        /d: http://h:80/
        /e: '{"n":1}'
        /f: ''
        # End of the dump.
        """,
        file.substring(file.indexOf('\n') + 1));
    assertEquals(texts, new Yaml().<Map<String, String>>load(file));
  }

  @Test
  void aDumpThatIsCutAnywhereIsRefusedOrEmpty() {
    var keys =
        new TreeMap<>(
            Map.of(
                Bytes.utf8("/a"), Bytes.utf8("one\ntwo"), Bytes.utf8("/b"), Bytes.utf8("three")));
    for (var format : FORMATS) {
      byte[] whole = dump(keys, format);
      for (int length = 0; length < whole.length - 1; length++) {
        try {
          assertEquals(Map.of(), read(Arrays.copyOf(whole, length)).all);
        } catch (IOException refused) {
          assertInstanceOf(MalformedKeyFile.class, refused);
        }
      }
    }
  }

  @Test
  void typedScalarsStayTheirText() throws IOException {
    var expected = Map.of("a", "no", "b", "010", "c", "1.10", "d", "null", "e", "", "1", "1.10");
    assertEquals(
        expected,
        texts(
            "---\na: no\nb: 010 # why\nc: &v 1.10\nd: null\n\uFEFFe:\n---\n1: *v\n"
                .getBytes(UTF_8)));
    assertEquals(
        Map.of("count", "1.10", "b", "true"),
        texts("{\n\t\"count\": 1.10, \"b\": true}".getBytes(UTF_8)));
    assertEquals(Map.of(), texts("# nothing\n".getBytes(UTF_8)));
  }

  @Test
  void theJsonOfARangeIsReadInAnyOrderOfItsFields() throws IOException {
    String json =
        "{'count':3,'header':{'revision':2},'kvs':[{'key':'YQ==','value':'MQ=='},{'key':'Yg=='},{'key':'Yw==','lease':7}],'more':true}";
    byte[] file = json.replace('\'', '"').getBytes(UTF_8);
    assertEquals(Map.of("a", "1", "b", ""), texts(file));
    assertEquals(List.of("leased c", "partial"), read(file).others);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a: 1;b:;  c: 2                  | line 3: a value must be text
          a: 1;b: [2]                     | line 2: a value must be text
          a: 1;b: {"c": 2}                | line 2: a value must be text
          {"a": "1",;"b": {"c": 2}}       | line 2: a value must be text
          {"a": null}                     | line 1: null is no value
          a=1                             | line 1: this is no mapping
          a: 1;b: c: d                    | line 2: a colon before a space
          a: !secret                      | line 1: ! begins a tag
          a: &secret                      | line 1: & begins an anchor
          a: *secret                      | line 1: * begins an alias
          a: !!binary =                   | line 1: this is not base64
          {"a": "\\ud800"}                | line 1: an escape names no character
          a: café                         | line 1: from here or a later line on, the file is not UTF-8
          {"kvs": [{"key": "YQ=="}]}      | line 1: no key has a value
          """)
  void aMistakeIsReportedWithItsLine(String file, String error) {
    var refused =
        assertThrows(
            MalformedKeyFile.class, () -> read(file.replace(';', '\n').getBytes(ISO_8859_1)));
    assertTrue(refused.getMessage().startsWith(error), refused::getMessage);
  }
}
