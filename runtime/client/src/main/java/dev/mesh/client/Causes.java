package dev.mesh.client;

import java.net.ConnectException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.stream.Stream;

/** Explains the exceptions for which the JDK has no useful message. */
final class Causes {
  private Causes() {}

  static String describe(Throwable failure) {
    if (failure instanceof NoSuchFileException) {
      return "there is no '%s'".formatted(failure.getMessage());
    } else if (failure instanceof AccessDeniedException) {
      return "the permission for '%s' is missing".formatted(failure.getMessage());
    } else if (failure instanceof ConnectException && failure.getMessage() == null) {
      boolean isUnresolved =
          Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
              .anyMatch(UnresolvedAddressException.class::isInstance);
      return isUnresolved ? "there is no host of that name" : "connection refused";
    }
    return Objects.requireNonNullElse(failure.getMessage(), failure.getClass().getSimpleName());
  }
}
