package io.conclave.ctl.keyfile;

import io.conclave.base.Bytes;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.AliasEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.Parser;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;

/** Reads YAML from the parser's events, so that every scalar stays the text that was typed. */
final class YamlKeys {
  /** The parser needs time for a line that grows with the square of its length. */
  private static final int LINE_CHARS_MAX = 1 << 21;

  private static final String QUOTE_IT = "put the text in quotes";

  private final Parser parser;
  private final KeyFile.Visitor visitor;
  private final Map<String, Bytes> anchors = new HashMap<>();

  private YamlKeys(SourceLines lines, KeyFile.Visitor visitor) {
    var options = new LoaderOptions();
    options.setCodePointLimit(Integer.MAX_VALUE);
    this.parser = new ParserImpl(new StreamReader(lines), options);
    this.visitor = visitor;
  }

  static void read(BufferedReader text, KeyFile.Visitor visitor) throws IOException {
    var lines = new SourceLines(text, LINE_CHARS_MAX);
    try {
      new YamlKeys(lines, visitor).readDocuments();
    } catch (MarkedYAMLException malformed) {
      throw new MalformedKeyFile(
          lineOf(malformed.getProblemMark()),
          malformed.getProblem().strip()
              + (malformed.getContextMark() == null
                  ? ""
                  : ", %s from line %d"
                      .formatted(malformed.getContext(), lineOf(malformed.getContextMark())))
              + ": write KEY: VALUE, and put text with special characters in quotes");
    } catch (YAMLException failed) {
      throw failed.getCause() instanceof IOException cause
          ? cause
          : new MalformedKeyFile(
              lines.line(),
              "this or an earlier line has a control character: write it as an escape inside double"
                  + " quotes");
    } catch (IllegalArgumentException noCharacter) {
      throw new MalformedKeyFile(
          lines.line(), "an escape in this or an earlier line names no character");
    }
  }

  private static long lineOf(Mark mark) {
    return mark.getLine() + 1L;
  }

  private void readDocuments() throws IOException {
    for (Event event = parser.getEvent();
        !event.is(Event.ID.StreamEnd);
        event = parser.getEvent()) {
      if (event.is(Event.ID.MappingStart)) {
        readMapping();
      } else if (event.is(Event.ID.SequenceStart)
          || event.is(Event.ID.Alias)
          || (event instanceof ScalarEvent scalar && !scalar.getValue().isEmpty())) {
        throw new MalformedKeyFile(
            lineOf(event.getStartMark()),
            "this is no mapping: write KEY: VALUE, with a space after the colon");
      }
    }
  }

  private void readMapping() throws IOException {
    for (Event key = parser.getEvent(); !key.is(Event.ID.MappingEnd); key = parser.getEvent()) {
      visitor.entry(bytesOf(key), bytesOf(parser.getEvent()), lineOf(key.getStartMark()));
    }
  }

  /** A password may begin with one of YAML's marks, which must not silently drop a part of it. */
  private Bytes bytesOf(Event event) throws MalformedKeyFile {
    long line = lineOf(event.getStartMark());
    if (event instanceof AliasEvent alias) {
      Bytes named = anchors.get(alias.getAnchor());
      if (named == null) {
        throw new MalformedKeyFile(
            line, "* begins an alias, which names no earlier value: " + QUOTE_IT);
      }
      return named;
    }
    if (!(event instanceof ScalarEvent scalar)) {
      throw KeyFile.nested(line);
    }
    boolean isBinary = Tag.BINARY.getValue().equals(scalar.getTag());
    if (scalar.getTag() != null && !isBinary && !Tag.STR.getValue().equals(scalar.getTag())) {
      throw new MalformedKeyFile(
          line, "! begins a tag, and only !!binary and !!str are known: " + QUOTE_IT);
    }
    Bytes bytes =
        isBinary
            ? KeyFile.ofBase64(scalar.getValue(), line)
            : KeyFile.ofText(scalar.getValue(), line);
    if (scalar.getAnchor() != null) {
      if (scalar.isPlain() && bytes.isEmpty()) {
        throw new MalformedKeyFile(line, "& begins an anchor, which has no value: " + QUOTE_IT);
      }
      anchors.put(scalar.getAnchor(), bytes);
    }
    return bytes;
  }
}
