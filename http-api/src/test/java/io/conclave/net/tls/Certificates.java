package io.conclave.net.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.programs.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Certificates of a directory, made by the command that people use, or by OpenSSL itself. */
record Certificates(Path directory) {
  private static final Path MAKE = Path.of("..", "deploy", "tls", "make-certificates");

  void make(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(MAKE.toAbsolutePath().toString()));
    command.add(directory.toString());
    command.addAll(List.of(arguments));
    run(command);
  }

  /** Words are separated by one blank. LibreSSL lacks many of the options, so it skips the test. */
  void openssl(String arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(Program.OPENSSL.command()));
    command.addAll(List.of(arguments.split(" ")));
    run(command);
  }

  String file(String name) {
    return directory.resolve(name).toString();
  }

  String text(String name) throws IOException {
    return Files.readString(directory.resolve(name));
  }

  String write(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  private String run(List<String> command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command).directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes());
    assertEquals(0, process.waitFor(), command + ": " + output);
    return output;
  }
}
