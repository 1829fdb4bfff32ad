package io.conclave.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.junit.bridge.Server;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Loads the server from the jars that the kit's own jar contains. The server sees the JDK and the
 * package {@code bridge}, but nothing else of the test's class path, and the test sees nothing of
 * the server. One loader serves the whole JVM, which makes later starts fast.
 */
final class ServerLoader extends URLClassLoader {
  private static final String BRIDGE = "io.conclave.junit.bridge.";
  private static final String SERVER = "io.conclave.junit.server.";

  /**
   * The build writes the names of the jars in {@code lib} to this resource, separated by colons.
   */
  private static final String JAR_LIST = "/io/conclave/junit/jars";

  private static Server.Factory factory;

  static {
    registerAsParallelCapable();
  }

  private ServerLoader() {
    super("conclave", new URL[0], getPlatformClassLoader());
  }

  /** Returns the factory of members. The first call unpacks the jars. */
  static synchronized Server.Factory factory() {
    if (factory == null) {
      // The JVM's thread for timeouts inherits the context class loader of its first user.
      new CompletableFuture<Void>().completeOnTimeout(null, 0, TimeUnit.SECONDS);
      var loader = new ServerLoader();
      try {
        loader.unpack(TemporaryFiles.newDirectory("server"));
        Class<?> type = loader.loadClass(SERVER + "MemberFactory");
        factory = type.asSubclass(Server.Factory.class).getConstructor().newInstance();
      } catch (IOException e) {
        throw new UncheckedIOException("cannot unpack the server: " + e.getMessage(), e);
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("cannot load the server", e);
      }
    }
    return factory;
  }

  private void unpack(Path directory) throws IOException {
    Path services = Files.createDirectories(directory.resolve("resources/META-INF/services"));
    Files.writeString(
        services.resolve("org.slf4j.spi.SLF4JServiceProvider"), SERVER + "CapturedLog");
    for (String name : new String(read(JAR_LIST), UTF_8).strip().split(":")) {
      Path jar = directory.resolve(Path.of(name).getFileName().toString());
      try (InputStream bytes = open("/io/conclave/junit/" + name)) {
        Files.copy(bytes, jar);
      }
      addURL(jar.toUri().toURL());
    }
    addURL(directory.resolve("resources").toUri().toURL());
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    if (name.startsWith(BRIDGE)) {
      return Class.forName(name, false, ServerLoader.class.getClassLoader());
    }
    if (!name.startsWith(SERVER)) {
      return super.findClass(name);
    }
    try {
      byte[] code = read("/" + name.replace('.', '/') + ".class");
      return defineClass(name, code, 0, code.length);
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  private static byte[] read(String resource) throws IOException {
    try (InputStream bytes = open(resource)) {
      return bytes.readAllBytes();
    }
  }

  private static InputStream open(String resource) throws IOException {
    InputStream bytes = ServerLoader.class.getResourceAsStream(resource);
    if (bytes == null) {
      throw new FileNotFoundException(
          resource + " is missing: use the whole conclave-junit jar, as `mvn package` builds it");
    }
    return bytes;
  }
}
