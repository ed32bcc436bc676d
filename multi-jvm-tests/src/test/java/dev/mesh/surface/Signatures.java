package dev.mesh.surface;

import static java.util.stream.Collectors.joining;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Lists all that a program can do with a type, one line for each use. A change that breaks a
 * program, in its source or its classes, makes a line disappear. Other changes only add lines.
 */
final class Signatures {
  private Signatures() {}

  static Stream<String> of(Class<?> type) {
    Stream<String> details =
        Stream.of(
                Stream.of(kind(type) + variables(type.getTypeParameters())),
                supertypes(type).map(Signatures::supertype),
                components(type),
                subtyping(type),
                visible(type.getDeclaredConstructors()).map(it -> call(it, "new")),
                visible(type.getFields()).map(Signatures::field),
                Stream.concat(visible(type.getMethods()), visible(type.getDeclaredMethods()))
                    .filter(it -> !isObjectMethod(it))
                    .map(Signatures::method))
            .flatMap(lines -> lines);
    return details.map(detail -> line(type, detail));
  }

  /** Returns whether a type has had a constructor or a method when the lines were listed. */
  static boolean isListed(Set<String> lines, Class<?> type, Executable code) {
    Class<?> owner = code.getDeclaringClass();
    if (!(code instanceof Method method)) {
      return lines.contains(line(type, call(code, "new")));
    } else if (isOurs(owner) && !isObjectMethod(method)) {
      return Stream.of(type, owner)
          .filter(it -> it == type || Modifier.isProtected(code.getModifiers()))
          .anyMatch(it -> lines.contains(line(it, method(method))));
    }
    return isObjectMethod(method)
        || supertypes(type)
            .filter(it -> lines.contains(line(type, supertype(it))))
            .map(it -> it instanceof ParameterizedType generic ? generic.getRawType() : it)
            .anyMatch(it -> owner.isAssignableFrom((Class<?>) it));
  }

  private static String line(Class<?> type, String detail) {
    return shorten(type.getName() + " | " + detail);
  }

  private static String supertype(Type type) {
    return "is a " + type.getTypeName();
  }

  /** Names all components, because one more would break each record pattern. */
  private static Stream<String> components(Class<?> type) {
    if (!type.isRecord() || RecordDocs.announcesComponents(type)) {
      return Stream.empty();
    }
    return Stream.of(
        Stream.of(type.getRecordComponents())
            .map(RecordComponent::getName)
            .collect(joining(", ", "has exactly the components (", ")")));
  }

  private static String kind(Class<?> type) {
    if (type.isInterface()) {
      return type.isAnnotation() ? "annotation" : "interface";
    }
    return Modifier.isAbstract(type.getModifiers()) && !type.isEnum() ? "abstract class" : "class";
  }

  private static Stream<Type> supertypes(Class<?> type) {
    Stream<Type> direct =
        Stream.concat(
            Stream.ofNullable(type.getGenericSuperclass()), Stream.of(type.getGenericInterfaces()));
    Stream<Type> further =
        Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
            .filter(Signatures::isOurs)
            .flatMap(Signatures::supertypes);
    return Stream.concat(direct, further).filter(it -> !it.equals(Object.class));
  }

  /** Describes what a subtype must define, because one more abstract method would break it. */
  private static Stream<String> subtyping(Class<?> type) {
    if (Modifier.isFinal(type.getModifiers()) || type.isSealed() || type.isEnum()) {
      return Stream.empty();
    }
    long required =
        Stream.of(type.getMethods())
            .filter(it -> Modifier.isAbstract(it.getModifiers()) && it.getDefaultValue() == null)
            .count();
    return Stream.of("open for subtypes, with abstract methods: " + required);
  }

  private static <T extends Member> Stream<T> visible(T[] members) {
    return Stream.of(members)
        .filter(it -> (it.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
        .filter(it -> !it.isSynthetic() && isOurs(it.getDeclaringClass()));
  }

  private static boolean isObjectMethod(Method method) {
    return Stream.of(Object.class.getMethods())
        .anyMatch(it ->
            it.getName().equals(method.getName())
                && Arrays.equals(it.getParameterTypes(), method.getParameterTypes()));
  }

  private static String field(Field field) {
    return field.getName() + ": " + field.getGenericType().getTypeName() + modifiers(field);
  }

  private static String method(Method method) {
    String result = method.getGenericReturnType().getTypeName();
    return call(method, method.getName()) + ": " + result + modifiers(method);
  }

  private static String call(Executable code, String name) {
    String thrown = names(code.getGenericExceptionTypes());
    return name
        + variables(code.getTypeParameters())
        + "(%s%s)".formatted(names(code.getGenericParameterTypes()), code.isVarArgs() ? "..." : "")
        + (thrown.isEmpty() ? "" : " throws " + thrown);
  }

  private static String modifiers(Member member) {
    String words =
        Modifier.toString(member.getModifiers() & (Modifier.STATIC | Modifier.PROTECTED));
    return words.isEmpty() ? "" : ", " + words;
  }

  private static String variables(TypeVariable<?>[] variables) {
    return variables.length == 0
        ? ""
        : Stream.of(variables)
            .map(it -> it.getName() + " extends " + names(it.getBounds()))
            .collect(joining(", ", "<", ">"));
  }

  private static String names(Type[] types) {
    return Stream.of(types).map(Type::getTypeName).collect(joining(", "));
  }

  private static String shorten(String line) {
    return line.replace(" extends java.lang.Object", "")
        .replaceAll("\\b(dev\\.mesh|java\\.(lang|time|util(\\.concurrent|\\.function)?))\\.", "");
  }

  private static boolean isOurs(Class<?> type) {
    return type.getName().startsWith("dev.mesh.");
  }
}
