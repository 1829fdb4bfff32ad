import com.google.common.collect.ImmutableSet;
import com.google.common.collect.ImmutableSetMultimap;
import com.sun.source.util.JavacTask;
import com.uber.nullaway.LibraryModels;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import javax.lang.model.element.TypeElement;
import javax.lang.model.util.ElementFilter;
import javax.tools.JavaFileObject;
import javax.tools.StandardLocation;
import javax.tools.ToolProvider;

/**
 * Tells NullAway that a method with {@code OrNull} in its name may return null. Without this model,
 * NullAway assumes that the classes of {@code unchecked.txt} never do.
 */
public final class OrNullModel implements LibraryModels {
  private final ImmutableSet<MethodRef> methods;

  /**
   * Finds the methods on the class path that the system property {@code conclave.classes} holds.
   */
  public OrNullModel() throws IOException {
    var compiler = ToolProvider.getSystemJavaCompiler();
    var options = List.of("-proc:none", "-classpath", System.getProperty("conclave.classes"));
    var found = ImmutableSet.<MethodRef>builder();
    try (var files = compiler.getStandardFileManager(null, null, null)) {
      var task = (JavacTask) compiler.getTask(null, files, null, options, null, null);
      var location = StandardLocation.CLASS_PATH;
      for (var file :
          files.list(location, "io.conclave", Set.of(JavaFileObject.Kind.CLASS), true)) {
        String name = files.inferBinaryName(location, file);
        TypeElement type = name.contains("$") ? null : task.getElements().getTypeElement(name);
        if (type != null) {
          collect(type, found);
        }
      }
    }
    methods = found.build();
    if (methods.isEmpty()) {
      throw new IOException("The class path has no OrNull methods. Build the project first.");
    }
  }

  private static void collect(TypeElement type, ImmutableSet.Builder<MethodRef> found) {
    for (var method : ElementFilter.methodsIn(type.getEnclosedElements())) {
      if (method.getSimpleName().toString().contains("OrNull")
          && !method.getReturnType().getKind().isPrimitive()) {
        String withoutAnnotations = method.toString().replaceAll("@[\\w.]+ ", "");
        found.add(MethodRef.methodRef(type.getQualifiedName().toString(), withoutAnnotations));
      }
    }
    ElementFilter.typesIn(type.getEnclosedElements()).forEach(nested -> collect(nested, found));
  }

  @Override
  public ImmutableSet<MethodRef> nullableReturns() {
    return methods;
  }

  @Override
  public ImmutableSet<MethodRef> nonNullReturns() {
    return ImmutableSet.of();
  }

  @Override
  public ImmutableSetMultimap<MethodRef, Integer> failIfNullParameters() {
    return ImmutableSetMultimap.of();
  }

  @Override
  public ImmutableSetMultimap<MethodRef, Integer> explicitlyNullableParameters() {
    return ImmutableSetMultimap.of();
  }

  @Override
  public ImmutableSetMultimap<MethodRef, Integer> nonNullParameters() {
    return ImmutableSetMultimap.of();
  }

  @Override
  public ImmutableSetMultimap<MethodRef, Integer> nullImpliesTrueParameters() {
    return ImmutableSetMultimap.of();
  }

  @Override
  public ImmutableSetMultimap<MethodRef, Integer> nullImpliesFalseParameters() {
    return ImmutableSetMultimap.of();
  }

  @Override
  public ImmutableSetMultimap<MethodRef, Integer> nullImpliesNullParameters() {
    return ImmutableSetMultimap.of();
  }

  @Override
  public ImmutableSetMultimap<MethodRef, Integer> castToNonNullMethods() {
    return ImmutableSetMultimap.of();
  }
}
