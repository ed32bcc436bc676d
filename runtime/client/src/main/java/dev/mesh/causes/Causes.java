package dev.mesh.causes;

import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/** Explains the exceptions for which the JDK has no useful message. */
public final class Causes {
  private Causes() {}

  /** Explains a handler's failure in the words of a peer. {@code FailuresTest} compares the two. */
  public static String describeAsPeer(Throwable failure) {
    Throwable cause = failure.getCause();
    String message = failure.getMessage();
    String name = failure.getClass().getSimpleName();
    if (cause != null
        && (failure instanceof CompletionException || failure instanceof ExecutionException)) {
      return describeAsPeer(cause);
    } else if (cause != null && failure instanceof UncheckedIOException) {
      return (cause.toString().equals(message) ? "" : message + ": ") + describeAsPeer(cause);
    } else if (failure instanceof NoSuchFileException it) {
      return missing(it.getFile());
    } else if (failure instanceof AccessDeniedException it) {
      return denied(it.getFile());
    } else if (failure instanceof FileSystemException it && it.getReason() != null) {
      return "'%s': %s".formatted(it.getFile(), it.getReason());
    } else if (failure instanceof ConnectException && message == null) {
      return describe(failure);
    } else if (message == null || message.isBlank()) {
      return "it failed with %s and no message".formatted(name);
    }
    return message.contains(" ") ? message : name + ": " + message;
  }

  /** Explains a failure of the client's own connections and files. */
  public static String describe(Throwable failure) {
    return switch (failure) {
      case NoSuchFileException _ -> missing(failure.getMessage());
      case AccessDeniedException _ -> denied(failure.getMessage());
      case ConnectException _ when failure.getMessage() == null -> {
        boolean isUnresolved =
            Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(UnresolvedAddressException.class::isInstance);
        yield isUnresolved ? "there is no host of that name" : "connection refused";
      }
      default ->
          Objects.requireNonNullElse(failure.getMessage(), failure.getClass().getSimpleName());
    };
  }

  private static String missing(String file) {
    return "there is no '%s'".formatted(file);
  }

  private static String denied(String file) {
    return "the permission for '%s' is missing".formatted(file);
  }
}
