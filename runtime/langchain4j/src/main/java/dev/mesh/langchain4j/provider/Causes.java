package dev.mesh.langchain4j.provider;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** The chain of a failure's causes. */
public final class Causes {
  private static final int MAX_CAUSES = 20;

  private Causes() {}

  /** Returns a failure and its causes, from the outermost on. */
  public static List<Throwable> of(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .toList();
  }

  public static <T> Optional<T> find(Throwable failure, Class<T> type) {
    return of(failure).stream().filter(type::isInstance).map(type::cast).findFirst();
  }
}
