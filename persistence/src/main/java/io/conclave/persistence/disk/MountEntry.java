package io.conclave.persistence.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of Linux's table of mounts (man page proc_pid_mountinfo(5)).
 *
 * @param device the major and minor number of the file system, such as {@code 8:1}
 * @param root the directory of the mounted file system that appears at {@code point}
 * @param isInherited whether the mount follows one of another namespace
 * @param options the options of the file system, which all of its mounts share
 */
public record MountEntry(
    String device,
    String root,
    String point,
    boolean isReadOnly,
    boolean isInherited,
    String type,
    List<String> options) {
  private static final Pattern OCTAL_ESCAPE = Pattern.compile("\\\\([0-7]{3})");

  /** Reads the table of a process, which is a number or {@code self}. */
  public static List<MountEntry> ofProcess(String process) throws IOException {
    return parse(new String(Files.readAllBytes(Path.of("/proc", process, "mountinfo")), UTF_8));
  }

  public static List<MountEntry> parse(String table) {
    return table.lines().map(MountEntry::parseLine).toList();
  }

  private static MountEntry parseLine(String line) {
    List<String> fields = List.of(line.split(" "));
    String point =
        OCTAL_ESCAPE
            .matcher(fields.get(4))
            .replaceAll(code ->
                Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
    return new MountEntry(
        fields.get(2),
        fields.get(3),
        point,
        fields.get(5).startsWith("ro"),
        fields.subList(6, fields.indexOf("-")).stream().anyMatch(tag -> tag.startsWith("master:")),
        fields.get(fields.indexOf("-") + 1),
        List.of(fields.getLast().split(",")));
  }
}
