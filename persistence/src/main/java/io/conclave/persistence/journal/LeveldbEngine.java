package io.conclave.persistence.journal;

import static io.conclave.base.Require.require;

import io.conclave.persistence.disk.DurableFiles;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.fusesource.leveldbjni.JniDBFactory;
import org.iq80.leveldb.CompressionType;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBException;
import org.iq80.leveldb.DBFactory;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.impl.Iq80DBFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The LevelDB implementation that writes the segments: the native library or its Java port. */
enum LeveldbEngine {
  NATIVE {
    @Override
    DBFactory factory() {
      return JniDBFactory.factory;
    }
  },

  /**
   * The Java port, for machines without the native library. It needs two precautions. Its
   * memory-mapped writer loses the sync at every MiB, so that writer is disabled. Its file writer
   * ignores short writes, so the segment checks the log's length after every write ({@link
   * #checksLength}).
   */
  JAVA {
    @Override
    DBFactory factory() {
      initialize(Iq80DBFactory.class, "leveldb.mmap", "false");
      require(!Iq80DBFactory.USE_MMAP, "the Java port of LevelDB must run with leveldb.mmap=false");
      return Iq80DBFactory.factory;
    }
  };

  private static final Logger LOG = LoggerFactory.getLogger(LeveldbEngine.class);

  abstract DBFactory factory();

  /**
   * Loads the engine that {@code setting} names: {@code native}, {@code java}, or {@code auto} for
   * the first of these that works on this machine.
   *
   * @param libraryDirectory where the native library is unpacked; the system's temporary directory
   *     is often mounted {@code noexec}
   */
  static LeveldbEngine load(String setting, Path libraryDirectory) throws IOException {
    if (setting.equals("java")) {
      return JAVA;
    }
    DurableFiles.createDirectories(libraryDirectory);
    for (Path stale : DurableFiles.list(libraryDirectory)) {
      Files.delete(stale);
    }
    try {
      initialize(JniDBFactory.class, "library.leveldbjni.path", libraryDirectory.toString());
      for (Path library : DurableFiles.list(libraryDirectory)) {
        DurableFiles.restrict(library);
      }
      return NATIVE;
    } catch (LinkageError e) {
      if (setting.equals("auto")) {
        LOG.info("the native library of LevelDB cannot be loaded: using its Java port");
        return JAVA;
      }
      throw new IOException("There is no native LevelDB library for this machine.", e);
    }
  }

  /**
   * Initializes a class that reads a system property once. The property is then restored, because
   * it belongs to the application if the member is embedded.
   */
  private static synchronized void initialize(Class<?> type, String property, String value) {
    String before = System.setProperty(property, value);
    try {
      Class.forName(type.getName(), true, type.getClassLoader());
    } catch (ClassNotFoundException impossible) {
      throw new IllegalStateException(impossible);
    } finally {
      if (before == null) {
        System.clearProperty(property);
      } else {
        System.setProperty(property, before);
      }
    }
  }

  boolean checksLength() {
    return this == JAVA;
  }

  /** Creates a database in {@code directory}, which must not hold one. */
  DB create(Path directory, int writeBufferBytes) throws IOException {
    Options options =
        new Options()
            .createIfMissing(true)
            .errorIfExists(true)
            .writeBufferSize(writeBufferBytes)
            .compressionType(CompressionType.NONE);
    File file = directory.toFile();
    try {
      return factory().open(file, options);
    } catch (DBException e) {
      throw new IOException("LevelDB can't create " + directory + ": " + e.getMessage(), e);
    }
  }
}
