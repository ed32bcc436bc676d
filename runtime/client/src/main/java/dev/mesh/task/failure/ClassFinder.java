package dev.mesh.task.failure;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Finds the classes that an entry names, without initializing them. */
interface ClassFinder {
  /**
   * Returns the class of a name.
   *
   * @throws UnreadableFailure if there is none
   */
  Class<?> find(String name);

  /**
   * Asks a loader, and then the loaders of the code that is calling. The context loader does not
   * know the classes of {@code java File.java}, for example, but the handler's frames do.
   */
  static ClassFinder startingWith(ClassLoader first) {
    List<ClassLoader> loaders =
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
            .walk(frames ->
                Stream.concat(
                        Stream.of(first), frames.map(it -> it.getDeclaringClass().getClassLoader()))
                    .filter(Objects::nonNull)
                    .distinct()
                    .toList());
    return name -> find(name, loaders);
  }

  private static Class<?> find(String name, List<ClassLoader> loaders) {
    Throwable last = null;
    for (ClassLoader loader : loaders) {
      for (String present : StoredNames.presentNames(name)) {
        try {
          return Class.forName(present, false, loader);
        } catch (ClassNotFoundException | LinkageError e) {
          last = e;
        }
      }
    }
    throw new UnreadableFailure("the class %s is missing".formatted(name), last);
  }
}
