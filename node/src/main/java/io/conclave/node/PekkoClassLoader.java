package io.conclave.node;

import java.io.IOException;
import java.net.URL;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.jar.JarFile;

/**
 * The class loader of a member's actor system, which hides the manifests of other libraries. Pekko
 * reads every manifest to compare the versions of its own modules. For a signed jar, the JVM then
 * verifies the signature and keeps thousands of digests in the heap.
 */
final class PekkoClassLoader extends ClassLoader {
  private static final PekkoClassLoader USUAL =
      new PekkoClassLoader(PekkoClassLoader.class.getClassLoader());

  private PekkoClassLoader(ClassLoader parent) {
    super(parent);
  }

  /**
   * Returns the loader for this thread's context. The configuration must be loaded with it too: the
   * library keeps the parsed {@code reference.conf} files for one loader only, and Pekko reads them
   * again.
   */
  static ClassLoader current() {
    ClassLoader context = Thread.currentThread().getContextClassLoader();
    boolean isUsual = context == null || context.equals(USUAL) || context.equals(USUAL.getParent());
    return isUsual ? USUAL : new PekkoClassLoader(context);
  }

  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    List<URL> found = Collections.list(getParent().getResources(name));
    if (name.equals(JarFile.MANIFEST_NAME)) {
      found.removeIf(manifest -> !manifest.getPath().contains("pekko"));
    }
    return Collections.enumeration(found);
  }
}
