package io.conclave.testkit.commands;

import io.conclave.loopback.FreePort;
import io.conclave.testkit.commands.CommandRecording.Step;
import io.conclave.testkit.golden.IndexOffsets;
import java.net.URI;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Everything in which two runs of the same commands differ: indexes, identifiers, addresses, times.
 * Fills them into arguments, and hides them in what is printed.
 */
final class CommandPlaceholders {
  private static final int SPARE_PORTS = 9;

  /** The index of a fresh etcd 2.3.8. */
  private static final int RECORDED_START = 3;

  private static final Pattern FILLED = Pattern.compile("<idx:\\+(\\d+)>");
  private static final Pattern ID =
      Pattern.compile("(?<![0-9A-Za-z])[0-9a-f]{12,16}(?![0-9A-Za-z])");
  private static final Pattern IN_ORDER = Pattern.compile("(?<!\\d)0{8}\\d{12}(?!\\d)");
  private static final List<Pattern> INDEXES =
      List.of(
          Pattern.compile("(?m)^((?:Created-|Modified-)?Index: )(\\d+)$"),
          Pattern.compile("(\"(?:created|modified)Index\":)(\\d+)"),
          Pattern.compile("(?m)^(Error:  [1-9]\\d\\d: .*\\[)(\\d+)(?=]$)"),
          Pattern.compile("(ETCD_WATCH_MODIFIED_INDEX=)(\\d+)"));
  private static final Pattern CLEARED =
      Pattern.compile("(history has been cleared \\[)(\\d+)/(\\d+)");
  private static final Pattern MISMATCH = Pattern.compile("\\[(\\d+) != (\\d+)]");
  private static final Pattern TTL = Pattern.compile("(?m)(^TTL: |\"ttl\":)([1-9]\\d*)");
  private static final Pattern EXPIRATION =
      Pattern.compile("\"expiration\":\"\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d+)?Z\"");

  private final IndexOffsets indexes;

  /** The placeholder for each text, the longest texts first. */
  private final Map<String, String> texts = new LinkedHashMap<>();

  private final Map<String, String> ids = new LinkedHashMap<>();

  /**
   * @param home for {@code <tmp>}
   * @param ids of the members, with their names
   */
  CommandPlaceholders(
      Path home,
      List<URI> clientUrls,
      List<URI> peerUrls,
      Map<String, String> ids,
      IndexOffsets indexes) {
    this.indexes = indexes;
    ids.forEach((id, name) -> this.ids.put(id, "<memberId:" + name + ">"));
    Map<String, String> all = new LinkedHashMap<>();
    all.put(home.toString(), "<tmp>");
    for (int i = 0; i < clientUrls.size(); i++) {
      String number = i == 0 ? "" : ":" + (i + 1);
      address(all, "client", number, clientUrls.get(i));
      address(all, "peer", number, peerUrls.get(i));
    }
    for (int i = 1; i <= SPARE_PORTS; i++) {
      address(all, "", ":" + i, URI.create("http://127.0.0.1:" + FreePort.take()));
    }
    all.keySet().stream()
        .sorted(Comparator.comparing(String::length).reversed())
        .forEach(real -> texts.put(real, all.get(real)));
  }

  private static void address(Map<String, String> all, String of, String number, URI url) {
    boolean spare = of.isEmpty();
    all.put(url.toString(), "<" + of + (spare ? "url" : "URL") + number + ">");
    all.put(url.getAuthority(), "<" + of + (spare ? "addr" : "Addr") + number + ">");
    all.put(Integer.toString(url.getPort()), "<" + of + (spare ? "port" : "Port") + number + ">");
  }

  /** Leaves out writes that failed here, from one recorded index to another. */
  void skip(long first, long last) {
    for (long offset = first; offset <= last; offset++) {
      indexes.skip(offset);
    }
  }

  /** Adds one that only this recording has. */
  void name(String placeholder, Path path) {
    texts.put(path.toString(), placeholder);
  }

  String fill(String template) {
    String text =
        replace(FILLED, template, m -> Long.toString(indexes.indexAt(Long.parseLong(m.group(1)))));
    for (Map<String, String> known : List.of(ids, texts)) {
      for (Map.Entry<String, String> one : known.entrySet()) {
        text = text.replace(one.getValue(), one.getKey());
      }
    }
    return text;
  }

  /** Replaces the volatile parts of a program's output with the recording's placeholders. */
  String hide(String printed, Step step) {
    String text = printed;
    for (Map.Entry<String, String> known : texts.entrySet()) {
      boolean port = known.getKey().matches("\\d+");
      String exactly = (port ? "(?<![\\d.])" : "") + Pattern.quote(known.getKey()) + "(?!\\d)";
      text = text.replaceAll(exactly, Matcher.quoteReplacement(known.getValue()));
    }
    text = hideIds(text);
    text = replace(IN_ORDER, text, m -> "<idx20:" + offset(m.group()).substring("<idx:".length()));
    for (Pattern index : INDEXES) {
      text = replace(index, text, m -> m.group(1) + offset(m.group(2)));
    }
    List<String> arguments = step.arguments();
    boolean byOffset = arguments.stream().anyMatch(word -> word.contains("<idx:"));
    text =
        replace(
            CLEARED,
            text,
            m ->
                m.group(1)
                    + offset(m.group(2))
                    + "/"
                    + (byOffset ? recorded(Long.parseLong(m.group(3))) : m.group(3)));
    if (arguments.stream().anyMatch(word -> word.matches("--?(swap-)?with-index.*"))) {
      text =
          replace(
              MISMATCH,
              text,
              m ->
                  "[%s != %s]"
                      .formatted(byOffset ? offset(m.group(1)) : m.group(1), offset(m.group(2))));
    }
    text = replace(TTL, text, m -> m.group(1) + "<ttl:" + m.group(2) + ">");
    return EXPIRATION.matcher(text).replaceAll("\"expiration\":\"<time>\"");
  }

  private String hideIds(String printed) {
    Matcher matcher = ID.matcher(printed);
    while (matcher.find()) {
      if (matcher.group().length() == 16 || !matcher.group().matches("\\d+")) {
        long fresh = 1 + ids.values().stream().filter(id -> id.matches("<memberId:\\d+>")).count();
        ids.putIfAbsent(matcher.group(), "<memberId:" + fresh + ">");
      }
    }
    return replace(ID, printed, m -> ids.getOrDefault(m.group(), m.group()));
  }

  /** An index that the recordings have as it was then. */
  private long recorded(long index) {
    return RECORDED_START + indexes.offsetOf(index);
  }

  /** Zero is no index. */
  private String offset(String index) {
    return indexes.placeholder(Long.parseLong(index)).orElse(index);
  }

  private static String replace(
      Pattern pattern, String text, Function<MatchResult, String> replacement) {
    return pattern.matcher(text).replaceAll(m -> Matcher.quoteReplacement(replacement.apply(m)));
  }
}
