package io.conclave.ctl.v3.command;

import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/**
 * Writes what picocli's parser needs of the annotations of some commands, as a table from which
 * {@link QuickModel} builds them. The build runs it, because reading annotations takes a command
 * more time than all of its other work.
 *
 * <p>A row has a kind, the command's class, and these further cells, all separated by spaces:
 *
 * <ul>
 *   <li>a subcommand: its name and its class;
 *   <li>an option: its field, its names, the type of its elements, whether it is inherited, whether
 *       it asks for help, and its converter;
 *   <li>the positional parameters: their field and the type of their elements;
 *   <li>a field for the command's specification or its parent: that field.
 * </ul>
 *
 * <p>A field is written as {@code CLASS#NAME}, after the fields of its mixins and a slash for each.
 * An annotation that the table cannot express is refused, so both models parse alike.
 */
public final class ModelTable {
  /** The attributes that only the help shows. */
  private static final Set<String> OF_HELP =
      Set.of("description", "paramLabel", "hidden", "hideParamSyntax", "footer");

  private final List<String> rows = new ArrayList<>();

  private ModelTable() {}

  /** Returns the table for a root and its commands. */
  public static String of(Class<?> root, List<Class<?>> commands) {
    var table = new ModelTable();
    table.addFields(root, root, "");
    commands.forEach(command -> table.addCommand(root, command));
    return String.join("\n", table.rows);
  }

  private void add(char kind, Class<?> command, Object... cells) {
    var row = new StringBuilder().append(kind).append(' ').append(command.getName());
    for (Object cell : cells) {
      row.append(' ').append(cell);
    }
    rows.add(row.toString());
  }

  private void addCommand(Class<?> parent, Class<?> type) {
    Command command = requireKnown(type.getAnnotation(Command.class), "name", "subcommands");
    add(QuickModel.COMMAND, parent, command.name(), type.getName());
    addFields(type, type, "");
    for (Class<?> subcommand : command.subcommands()) {
      addCommand(type, subcommand);
    }
  }

  /** Adds the fields of {@code holder}, which is the command's class or that of a mixin. */
  private void addFields(Class<?> command, Class<?> holder, String mixin) {
    if (holder.getSuperclass() != Object.class) {
      addFields(command, holder.getSuperclass(), mixin);
    }
    for (Method method : holder.getDeclaredMethods()) {
      for (Annotation annotation : method.getAnnotations()) {
        if (isOfPicocli(annotation)) {
          throw new IllegalArgumentException("the table cannot express " + method);
        }
      }
    }
    for (Field field : holder.getDeclaredFields()) {
      String path = mixin + holder.getName() + "#" + field.getName();
      for (Annotation annotation : field.getAnnotations()) {
        if (isOfPicocli(annotation)) {
          addField(command, field, path, annotation);
        }
      }
    }
  }

  private void addField(Class<?> command, Field field, String path, Annotation annotation) {
    if (annotation instanceof Option option) {
      requireKnown(option, "names", "scope", "usageHelp", "converter");
      add(
          QuickModel.OPTION,
          command,
          path,
          String.join(",", option.names()),
          elementOf(field),
          option.scope() == ScopeType.INHERIT,
          option.usageHelp(),
          option.converter().length == 0 ? QuickModel.NONE : option.converter()[0].getName());
      return;
    }
    requireKnown(annotation);
    switch (annotation) {
      case Mixin mixin -> addFields(command, field.getType(), path + "/");
      case Parameters parameters when field.getType() == List.class ->
          add(QuickModel.PARAMETERS, command, path, elementOf(field));
      case Spec spec -> add(QuickModel.SPEC, command, path);
      case ParentCommand parent -> add(QuickModel.PARENT, command, path);
      default -> throw new IllegalArgumentException("the table cannot express " + field);
    }
  }

  private static String elementOf(Field field) {
    return field.getGenericType() instanceof ParameterizedType list
        ? list.getActualTypeArguments()[0].getTypeName()
        : QuickModel.NONE;
  }

  private static boolean isOfPicocli(Annotation annotation) {
    return annotation.annotationType().getPackageName().equals("picocli");
  }

  private static <A extends Annotation> A requireKnown(A annotation, String... known) {
    for (Method attribute : annotation.annotationType().getDeclaredMethods()) {
      try {
        if (!OF_HELP.contains(attribute.getName())
            && !List.of(known).contains(attribute.getName())
            && !Objects.deepEquals(attribute.invoke(annotation), attribute.getDefaultValue())) {
          throw new IllegalArgumentException(
              "the table cannot express " + attribute.getName() + " of " + annotation);
        }
      } catch (ReflectiveOperationException impossible) {
        throw new IllegalStateException(impossible);
      }
    }
    return annotation;
  }
}
