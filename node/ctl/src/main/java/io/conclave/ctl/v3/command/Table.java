package io.conclave.ctl.v3.command;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * Rows of text in the two layouts of etcdctl: separated by commas for {@code -w simple}, and in a
 * grid for {@code -w table}.
 */
public final class Table {
  /** A cell is wrapped at this width, unless one of its words is longer. */
  private static final int WRAP_COLUMNS = 30;

  private static final List<String> SIZE_UNITS = List.of("B", "kB", "MB", "GB", "TB", "PB", "EB");

  private final List<String> titles;
  private final List<List<String>> rows = new ArrayList<>();

  public Table(String... titles) {
    this.titles = Arrays.stream(titles).map(title -> title.toUpperCase(Locale.ROOT)).toList();
  }

  /** Adds a row with one cell for each title. */
  public Table add(Object... cells) {
    rows.add(Arrays.stream(cells).map(String::valueOf).toList());
    return this;
  }

  /** Returns a copy that lacks the columns with these titles. */
  public Table without(String... omitted) {
    List<String> hidden = new Table(omitted).titles;
    List<Integer> kept =
        IntStream.range(0, titles.size())
            .filter(at -> !hidden.contains(titles.get(at)))
            .boxed()
            .toList();
    var copy = new Table(kept.stream().map(titles::get).toArray(String[]::new));
    rows.forEach(row -> copy.add(kept.stream().map(row::get).toArray()));
    return copy;
  }

  /** Returns one line for each row, without the titles. */
  String simple() {
    StringBuilder text = new StringBuilder();
    rows.forEach(row -> text.append(String.join(", ", row)).append('\n'));
    return text.toString();
  }

  /** Returns the grid, with centered titles and right-aligned cells. */
  String grid() {
    List<List<List<String>>> wrapped =
        rows.stream().map(row -> row.stream().map(Table::wrap).toList()).toList();
    int[] widths = titles.stream().mapToInt(Table::width).toArray();
    for (int row = 0; row < rows.size(); row++) {
      for (int column = 0; column < widths.length; column++) {
        int unwrapped = Math.min(WRAP_COLUMNS, width(rows.get(row).get(column)));
        int longest = wrapped.get(row).get(column).stream().mapToInt(Table::width).max().orElse(0);
        widths[column] = Math.max(widths[column], Math.max(unwrapped, longest));
      }
    }
    StringBuilder rule = new StringBuilder("+");
    StringBuilder head = new StringBuilder("|");
    for (int column = 0; column < widths.length; column++) {
      int gap = widths[column] + 2 - width(titles.get(column));
      rule.repeat('-', widths[column] + 2).append('+');
      head.repeat(' ', gap / 2).append(titles.get(column)).repeat(' ', gap - gap / 2).append('|');
    }
    rule.append('\n');
    StringBuilder text = new StringBuilder().append(rule).append(head).append('\n').append(rule);
    wrapped.forEach(row -> appendRow(text, row, widths));
    return text.append(rule).toString();
  }

  private static void appendRow(StringBuilder text, List<List<String>> cells, int[] widths) {
    int height = cells.stream().mapToInt(List::size).max().orElse(0);
    for (int line = 0; line < height; line++) {
      for (int column = 0; column < widths.length; column++) {
        List<String> cell = cells.get(column);
        String part = line < cell.size() ? cell.get(line) : "";
        text.append('|').repeat(' ', 1 + widths[column] - width(part)).append(part).append(' ');
      }
      text.append("|\n");
    }
  }

  /**
   * Breaks a cell at spaces so that the squares of the gaps at the line ends have the least sum.
   */
  private static List<String> wrap(String cell) {
    List<String> words = List.of(cell.split("[ \n]", -1));
    int count = words.size();
    int limit = Math.max(WRAP_COLUMNS, words.stream().mapToInt(Table::width).max().orElse(0));
    long[] cost = new long[count + 1];
    int[] lineEnd = new int[count];
    for (int first = count - 1; first >= 0; first--) {
      cost[first] = Long.MAX_VALUE;
      long gap = limit + 1;
      for (int end = first + 1; end <= count; end++) {
        gap -= width(words.get(end - 1)) + 1;
        if (gap < 0) {
          break;
        }
        if (end == count || gap * gap + cost[end] < cost[first]) {
          cost[first] = end == count ? 0 : gap * gap + cost[end];
          lineEnd[first] = end;
        }
      }
    }
    List<String> lines = new ArrayList<>();
    for (int first = 0; first < count; first = lineEnd[first]) {
      lines.add(String.join(" ", words.subList(first, lineEnd[first])));
    }
    return lines;
  }

  /** Returns the number of columns that a terminal uses for a text. */
  private static int width(String text) {
    return text.codePoints().map(Table::width).sum();
  }

  private static int width(int character) {
    if (Character.getType(character) == Character.NON_SPACING_MARK) {
      return 0;
    }
    boolean isWide =
        Character.isIdeographic(character)
            || Character.isEmojiPresentation(character)
            || character >= 0x3000 && character <= 0x30FF // punctuation and kana
            || character >= 0xAC00 && character <= 0xD7A3; // Hangul
    return isWide ? 2 : 1;
  }

  /** Formats a size as etcdctl does, in decimal units: {@code 20 kB}, {@code 1.5 MB}. */
  public static String size(long bytes) {
    if (bytes < 10) {
      return bytes + " B";
    }
    int unit = (Long.toString(bytes).length() - 1) / 3;
    double value = Math.floor(bytes / Math.pow(1000, unit) * 10 + 0.5) / 10;
    return new BigDecimal(value).setScale(value < 10 ? 1 : 0, RoundingMode.HALF_EVEN)
        + " "
        + SIZE_UNITS.get(unit);
  }
}
