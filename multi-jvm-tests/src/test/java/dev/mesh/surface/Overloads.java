package dev.mesh.surface;

import static java.lang.invoke.MethodType.methodType;

import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds the new overloads that the compiler would choose for a call of a released method or
 * constructor, or that would make such a call ambiguous.
 *
 * <p>The rules are those of the Java Language Specification, 15.12.2: the earliest phase that has
 * an applicable method decides, and within it the most specific method wins. {@code null} fits
 * every reference type, so it also stands for each lambda and for the result of a generic method.
 */
final class Overloads {
  /** Each of these widens to all that follow it. */
  private static final List<Class<?>> NUMBERS =
      List.of(byte.class, short.class, int.class, long.class, float.class, double.class);

  private static final List<Class<?>> PRIMITIVES =
      Stream.concat(NUMBERS.stream(), Stream.of(char.class, boolean.class)).toList();

  /** Stands for the type of {@code null}. */
  private static final Class<?> NULL = void.class;

  private enum Phase {
    STRICT,
    BOXING,
    VARARGS,
    NEVER;

    Phase orLater(Phase other) {
      return compareTo(other) > 0 ? this : other;
    }
  }

  /** The phases in which two overloads become applicable to one call. */
  private record Phases(Phase released, Phase added) {}

  /** A method as it takes a certain number of arguments. */
  private record Form(Executable code, int arguments, boolean isSpread) {
    static Stream<Form> all(Executable code, int mostArguments) {
      int count = code.getParameterCount();
      return Stream.concat(
          Stream.of(new Form(code, count, false)),
          IntStream.rangeClosed(count - 1, mostArguments)
              .filter(any -> code.isVarArgs())
              .mapToObj(it -> new Form(code, it, true)));
    }

    Phase earliest() {
      return isSpread ? Phase.VARARGS : Phase.STRICT;
    }

    Class<?> raw(int position) {
      Class<?>[] all = code.getParameterTypes();
      return isRest(position) ? all[all.length - 1].componentType() : all[position];
    }

    Type generic(int position) {
      return isRest(position) ? raw(position) : code.getGenericParameterTypes()[position];
    }

    private boolean isRest(int position) {
      return isSpread && position >= code.getParameterCount() - 1;
    }
  }

  private Overloads() {}

  /** Describes each clash among the constructors and methods of a type, with the inherited ones. */
  static List<String> clashesIn(Class<?> type, Predicate<Executable> isReleased) {
    List<Executable> all = callables(type);
    List<String> clashes = new ArrayList<>();
    for (Executable added : all.stream().filter(isReleased.negate()).toList()) {
      all.stream()
          .filter(it -> it.getName().equals(added.getName()) && isReleased.test(it))
          .filter(it -> takesCalls(added, it))
          .forEach(it ->
              clashes.add("in %s, %s takes calls of %s".formatted(type.getName(), added, it)));
    }
    return clashes;
  }

  private static List<Executable> callables(Class<?> type) {
    List<Executable> all = new ArrayList<>(List.of(type.getDeclaredConstructors()));
    all.addAll(List.of(type.getMethods()));
    all.addAll(List.of(Object.class.getMethods())); // an interface does not list these
    for (Class<?> it = type; it != null; it = it.getSuperclass()) {
      all.addAll(List.of(it.getDeclaredMethods()));
    }
    return all.stream()
        .filter(it -> (it.getModifiers() & (Modifier.PUBLIC | Modifier.PROTECTED)) != 0)
        .filter(it -> !it.isSynthetic())
        .distinct()
        .toList();
  }

  private static boolean takesCalls(Executable added, Executable released) {
    if (added instanceof Method
        && List.of(added.getParameterTypes()).equals(List.of(released.getParameterTypes()))) {
      return false; // it overrides
    }
    int most = Math.max(added.getParameterCount(), released.getParameterCount());
    return Form.all(released, most)
        .anyMatch(old -> Form.all(added, most).anyMatch(it -> takesCalls(it, old)));
  }

  private static boolean takesCalls(Form added, Form released) {
    if (added.arguments() != released.arguments()) {
      return false;
    }
    Set<Phases> calls = Set.of(new Phases(released.earliest(), added.earliest()));
    for (int position = 0; position < added.arguments(); position++) {
      calls = withArgument(calls, released.raw(position), added.raw(position));
    }
    boolean winsTies = isAsSpecific(released, added) && !isAsSpecific(added, released);
    return calls.stream()
        .filter(it -> it.released() != Phase.NEVER)
        .map(it -> it.added().compareTo(it.released()))
        .anyMatch(order -> order < 0 || (order == 0 && !winsTies));
  }

  /** Extends each call by each kind of argument. */
  private static Set<Phases> withArgument(Set<Phases> calls, Class<?> released, Class<?> added) {
    List<Class<?>> arguments = new ArrayList<>(PRIMITIVES);
    PRIMITIVES.forEach(it -> arguments.add(methodType(it).wrap().returnType()));
    arguments.add(NULL);
    Set<Phases> longer = new HashSet<>();
    for (Class<?> argument : arguments) {
      for (Phases call : calls) {
        longer.add(
            new Phases(
                call.released().orLater(phaseOf(argument, released)),
                call.added().orLater(phaseOf(argument, added))));
      }
    }
    return longer;
  }

  private static Phase phaseOf(Class<?> argument, Class<?> parameter) {
    if (argument == NULL) {
      return parameter.isPrimitive() ? Phase.NEVER : Phase.STRICT;
    } else if (isSubtype(argument, parameter)) {
      return Phase.STRICT;
    }
    Class<?> converted =
        (argument.isPrimitive() ? methodType(argument).wrap() : methodType(argument).unwrap())
            .returnType();
    return isSubtype(converted, parameter) ? Phase.BOXING : Phase.NEVER;
  }

  private static boolean isSubtype(Class<?> type, Class<?> parent) {
    int rank = NUMBERS.indexOf(type == char.class ? int.class : type);
    return parent.isAssignableFrom(type) || (rank >= 0 && rank <= NUMBERS.indexOf(parent));
  }

  private static boolean isAsSpecific(Form one, Form other) {
    int count = Math.max(one.code().getParameterCount(), other.code().getParameterCount());
    return IntStream.range(0, one.isSpread() && other.isSpread() ? count : one.arguments())
        .allMatch(
            i -> isSubtype(one.raw(i), other.raw(i)) && fitsInto(one.generic(i), other.generic(i)));
  }

  /** Compares what erasure hides. In doubt, a type does not fit. */
  private static boolean fitsInto(Type type, Type parent) {
    if (parent instanceof Class<?> || parent.getTypeName().equals(type.getTypeName())) {
      return true;
    } else if (parent instanceof ParameterizedType generic) {
      List<Type> arguments = List.of(generic.getActualTypeArguments());
      return arguments.stream().allMatch(it -> it.getTypeName().equals("?"))
          || (type instanceof ParameterizedType own
              && arguments.equals(List.of(own.getActualTypeArguments())));
    }
    return parent instanceof TypeVariable<?> it && it.getGenericDeclaration() instanceof Executable;
  }
}
