package io.conclave.ctl.keyfile;

import static io.conclave.ctl.keyfile.YamlCursor.LINE_END;

import io.conclave.base.Bytes;
import io.conclave.ctl.keyfile.YamlCursor.Place;
import java.io.IOException;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the text of one key or value: without quotes, in quotes, or as a block. */
final class YamlScalar {
  static final String DOUBTFUL_COMMENT =
      "# begins a comment, which is not stored: if it is part of the value, put the value in"
          + " quotes";

  /** A line in quotes that begins like this, and is not indented, is rather the next key. */
  private static final Pattern ENTRY = Pattern.compile("[^\\s\"'{}\\[\\]]++(?<=:)(\\s|$)");

  private static final String FLOW_SIGNS = ",[]{}";
  private static final Pattern BLOCK_HEADER =
      Pattern.compile("[|>](?:[1-9][+-]?|[+-][1-9]?)?(?=[ \t]*+$|[ \t]++#)");

  /** Each character after a backslash stands for the one at its position in {@link #ESCAPED}. */
  private static final String ESCAPES = "0abt\tnvfre \"/\\N_LP";

  private static final String ESCAPED = "\0\7\b\t\t\n\13\f\r\33 \"/\\\u0085\u00a0\u2028\u2029";

  private final YamlCursor in;
  private final Context context;
  private final Place start;
  private final TextBytes bytes;
  private boolean joinsLines;
  private boolean seemsPath;
  private final KeyFile.Visitor visitor;

  /**
   * The surroundings of a text.
   *
   * @param indent the indentation that its further lines must exceed; -1 inside braces
   * @param isOneLine whether it is a key that a colon must follow
   */
  record Context(int indent, boolean isOneLine) {
    boolean isFlow() {
      return indent < 0;
    }

    /** Whether a character ends a text without quotes, a name or a tag. */
    boolean isFlowSign(char each) {
      return isFlow() && FLOW_SIGNS.indexOf(each) >= 0;
    }
  }

  YamlScalar(YamlCursor in, Context context, Place start, KeyFile.Visitor visitor) {
    this.visitor = visitor;
    this.in = in;
    this.context = context;
    this.start = start;
    this.bytes = new TextBytes(start.line());
  }

  /** Whether the text had a line break that YAML turns into a space, or drops. */
  boolean joinsLines() {
    return joinsLines;
  }

  /** Whether a backslash in double quotes looks like that of a path, such as {@code C:\new}. */
  boolean seemsPath() {
    return seemsPath;
  }

  /** Reads the text. It leaves the cursor behind it, or at a later line that is no part of it. */
  Bytes read() throws IOException {
    char first = in.peek();
    if (first == '\'' || first == '"') {
      readQuoted(first);
    } else if ((first == '|' || first == '>') && !context.isFlow() && !context.isOneLine) {
      readBlock();
    } else if ("|>,]}#%@`&*!".indexOf(first) >= 0
        || ("-?:".indexOf(first) >= 0
            && (in.isSeparator(1) || (first != '-' && context.isFlowSign(in.peek(1)))))) {
      throw start.needsQuotes("in YAML, a text cannot begin with " + first);
    } else {
      readPlain();
    }
    return bytes.toBytes();
  }

  private void append(String text) throws MalformedKeyFile {
    Bytes more = KeyFile.ofText(text, in.line());
    bytes.write(more.unsafeArray(), 0, more.length());
  }

  private void readPlain() throws IOException {
    while (true) {
      append(in.take(plainLength()));
      in.skipBlanks();
      if (context.isOneLine || (context.isFlow() && in.peek() == ':')) {
        return;
      }
      if (in.peek() == ':') {
        throw in.line() > start.line()
            ? KeyFile.nested(in.line())
            : start.needsQuotes("a colon before a space or at the end of a line ends a key");
      }
      if (in.isAtComment()) {
        skipComment(false);
      }
      if (in.peek() != LINE_END) {
        return;
      }
      int emptyLines = skipEmptyLines();
      if (isContinuation() && in.isAtComment() && !context.isFlow()) {
        skipComment(true);
        return;
      }
      if (!isContinuation()
          || in.isAtComment()
          || context.isFlowSign(in.peek())
          || (context.isFlow() && in.isAtSign(':'))) {
        return;
      }
      fold(emptyLines);
    }
  }

  /** Returns the length of the text up to a colon, a comment or the line's end, without blanks. */
  private int plainLength() {
    int length = 0;
    for (int i = 0; in.peek(i) != LINE_END && !context.isFlowSign(in.peek(i)); i++) {
      char each = in.peek(i);
      if ((each == ':' && (in.isSeparator(i + 1) || context.isFlowSign(in.peek(i + 1))))
          || (each == '#' && length < i)) {
        break;
      }
      length = YamlCursor.isBlank(each) ? length : i + 1;
    }
    return length;
  }

  /** In {@code Room #5} or {@code press #}, the sign may be a part of the text. */
  private void skipComment(boolean isOwnLine) {
    if (!in.skipClearComment(isOwnLine)) {
      visitor.warning(in.line(), DOUBTFUL_COMMENT);
    }
  }

  /** Moves to the first character of the next line that has any. */
  private int skipEmptyLines() throws IOException {
    int count = 0;
    while (in.nextLine()) {
      in.skipBlanks();
      if (in.peek() != LINE_END) {
        break;
      }
      count = Math.min(count + 1, KeyFile.TEXT_LENGTH_MAX + 1);
    }
    return count;
  }

  private boolean isContinuation() {
    return in.peek() != LINE_END && in.indent() > context.indent && !in.isMarker();
  }

  private void fold(int emptyLines) throws MalformedKeyFile {
    joinsLines = true;
    append(emptyLines == 0 ? " " : "\n".repeat(emptyLines));
  }

  private void readQuoted(char quote) throws IOException {
    in.skip(1);
    var line = new StringBuilder();
    for (int kept = 0; ; ) { // The blanks after the kept characters vanish at a line break.
      char each = in.peek();
      boolean isEscape = each == '\\' && quote == '"';
      if (each == LINE_END || (isEscape && in.peek(1) == LINE_END)) {
        append(isEscape ? line.toString() : line.substring(0, kept));
        line.setLength(0);
        kept = 0;
        continueQuoted(isEscape);
      } else if (each == quote && !(quote == '\'' && in.peek(1) == quote)) {
        in.skip(1);
        append(line.toString());
        return;
      } else {
        if (isEscape) {
          appendEscaped(line);
        } else {
          line.append(each);
          in.skip(each == quote ? 2 : 1);
        }
        kept = YamlCursor.isBlank(each) ? kept : line.length();
      }
    }
  }

  private void continueQuoted(boolean isEscaped) throws IOException {
    int emptyLines = skipEmptyLines();
    if (context.isOneLine
        || in.peek() == LINE_END
        || in.isMarker()
        || (!isContinuation() && in.isAt(ENTRY))) {
      throw start.needsQuotes("the quote is not closed before the next key");
    }
    if (isEscaped) {
      append("\n".repeat(emptyLines));
    } else {
      fold(emptyLines);
    }
  }

  private void appendEscaped(StringBuilder to) throws MalformedKeyFile {
    char name = in.peek(1);
    in.skip(2);
    if (ESCAPES.indexOf(name) >= 0) {
      boolean isAfterDrive =
          to.length() == 2 && Character.isUpperCase(to.charAt(0)) && to.charAt(1) == ':';
      seemsPath |=
          Character.isLetter(in.peek())
              && (isAfterDrive ? Character.isLetter(name) : "abefv".indexOf(name) >= 0);
      to.append(ESCAPED.charAt(ESCAPES.indexOf(name)));
      return;
    }
    int digits = name == 'x' ? 2 : name == 'u' ? 4 : name == 'U' ? 8 : 0;
    boolean isNumber = digits > 0;
    for (int i = 0; i < digits; i++) {
      isNumber &= HexFormat.isHexDigit(in.peek(i));
    }
    int number = isNumber ? HexFormat.fromHexDigits(in.take(digits)) : -1;
    if (!Character.isValidCodePoint(number)) {
      throw in.refusal(
          "an escape names no character: write a backslash twice, or use single quotes");
    }
    to.appendCodePoint(number);
  }

  private void readBlock() throws IOException {
    boolean isFolded = in.peek() == '>';
    String problem = (isFolded ? ">" : "|") + " begins a block, whose lines are indented below it";
    Matcher found = BLOCK_HEADER.matcher(in.takeRest());
    if (!found.lookingAt()) {
      throw start.needsQuotes(problem);
    }
    String header = found.group();
    String digit = header.replaceAll("\\D", "");
    int breaks =
        readLines(isFolded, digit.isEmpty() ? 0 : context.indent + Integer.parseInt(digit));
    breaks = Math.max(0, breaks - (in.hasEndedWithinLine() ? 1 : 0));
    int keptBreaks =
        header.contains("+")
            ? breaks
            : header.contains("-") || bytes.isEmpty() ? 0 : Math.min(1, breaks);
    boolean isEmpty = bytes.isEmpty() && keptBreaks == 0;
    if (isEmpty && !digit.isEmpty()) {
      throw start.needsQuotes(problem);
    } else if (isEmpty) {
      visitor.warning(
          start.line(), problem + ", but none follows: if the sign is the value, put it in quotes");
    }
    if (in.peek() != LINE_END && in.indent() > context.indent) {
      if (in.peek(in.indent()) != '#') {
        throw in.refusal("the line is indented less than its block: indent it like the text");
      }
      visitor.warning(
          in.line(), "this line is a comment, because it is indented less than its block");
    }
    append("\n".repeat(keptBreaks));
  }

  /**
   * Reads the lines of a block, and returns the number of line breaks after its last text.
   *
   * @param given the indentation, or 0 if the first line shows it
   */
  private int readLines(boolean isFolded, int given) throws IOException {
    int indent = given;
    int breaks = 0;
    boolean mayJoin = false;
    while (in.nextLine()) {
      int spaces = in.indent();
      int blanks = spaces;
      while (YamlCursor.isBlank(in.peek(blanks))) {
        blanks++;
      }
      boolean isBlank = in.peek(blanks) == LINE_END;
      if (indent == 0 && spaces > context.indent && !(isBlank && blanks == spaces)) {
        indent = spaces;
      }
      if (isBlank && (indent == 0 || spaces < indent || blanks == indent)) {
        bytes.requireRoom(++breaks);
      } else if (indent == 0 || spaces < indent) {
        break;
      } else {
        boolean isFlush = isFolded && blanks == indent;
        append(
            mayJoin && isFlush && breaks == 1
                ? " "
                : "\n".repeat(mayJoin && isFlush ? breaks - 1 : breaks));
        in.skip(indent);
        append(in.takeRest());
        breaks = 1;
        mayJoin = isFlush;
      }
    }
    return breaks;
  }
}
