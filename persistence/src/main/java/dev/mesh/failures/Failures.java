package dev.mesh.failures;

import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;

/** Finds the real cause of a failed future, and describes failures in plain words. */
public final class Failures {
  /** Ends a search in causes that form a cycle. */
  private static final int MAX_CAUSES = 100;

  private Failures() {}

  /**
   * Returns the exception inside {@link CompletionException}s and {@link ExecutionException}s,
   * which futures wrap around the failure of an earlier step. Returns any other exception as it is.
   */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  /** Returns the first exception of a type among a failure and its causes. */
  public static <T extends Throwable> Optional<T> find(Throwable failure, Class<T> type) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
        .limit(MAX_CAUSES)
        .filter(type::isInstance)
        .map(type::cast)
        .findFirst();
  }

  /** Explains a failure without the names of Java classes: one sentence without a full stop. */
  public static String describe(Throwable failure) {
    Throwable cause = unwrap(failure);
    if (cause instanceof UncheckedIOException && cause.getCause() != null) {
      String reason = describe(cause.getCause());
      boolean explained = !cause.getCause().toString().equals(cause.getMessage());
      return explained ? cause.getMessage() + ": " + reason : reason;
    }
    if (cause instanceof NoSuchFileException missing) {
      return "there is no '" + missing.getFile() + "'";
    }
    if (cause instanceof AccessDeniedException denied) {
      return "the permission for '" + denied.getFile() + "' is missing";
    }
    if (cause instanceof FileSystemException other && other.getReason() != null) {
      return "'" + other.getFile() + "': " + other.getReason();
    }
    if (cause instanceof ConnectException && cause.getMessage() == null) {
      return isUnresolvedAddress(cause) ? "there is no host of that name" : "connection refused";
    }
    String message = cause.getMessage();
    String name = cause.getClass().getSimpleName();
    if (message == null || message.isBlank()) {
      return "it failed with " + name + " and no message";
    }
    // One word explains nothing: a NoClassDefFoundError, for example, gives only a class name.
    return message.contains(" ") ? message : name + ": " + message;
  }

  private static boolean isUnresolvedAddress(Throwable failure) {
    return failure instanceof UnresolvedAddressException
        || (failure != null && isUnresolvedAddress(failure.getCause()));
  }
}
