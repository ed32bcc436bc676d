package dev.mesh.failures;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.mesh.causes.Causes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class FailuresTest {
  static Stream<Arguments> failures() {
    return Stream.of(
        Arguments.of(new IllegalStateException("the disk is full"), "the disk is full"),
        Arguments.of(
            new CompletionException(new UncheckedIOException(new IOException("it broke off"))),
            "it broke off"),
        Arguments.of(
            new UncheckedIOException("cannot write x", new IOException("it broke off")),
            "cannot write x: it broke off"),
        Arguments.of(new NoSuchFileException("/a/b"), "there is no '/a/b'"),
        Arguments.of(
            new AccessDeniedException("/a", "/b", "no"), "the permission for '/a' is missing"),
        Arguments.of(
            new ExecutionException(new FileSystemException("/a", null, "Is a directory")),
            "'/a': Is a directory"),
        Arguments.of(
            new ConnectException().initCause(new UnresolvedAddressException()),
            "there is no host of that name"),
        Arguments.of(new ConnectException(), "connection refused"),
        Arguments.of(new NoClassDefFoundError("a/B"), "NoClassDefFoundError: a/B"),
        Arguments.of(
            new IllegalStateException(), "it failed with IllegalStateException and no message"));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void namesTheClassOnlyIfTheMessageIsNotEnough(Throwable failure, String reason) {
    assertEquals(reason, Failures.describe(failure));
    assertEquals(reason, Causes.describeAsPeer(failure), "in the test kit");
  }

  @Test
  void unwrapsFailuresOfFuturesOnly() {
    IOException cause = new IOException("it broke off");
    assertSame(cause, Failures.unwrap(new CompletionException(new ExecutionException(cause))));
    Throwable other = new IllegalStateException("refused", cause);
    assertSame(other, Failures.unwrap(other));
    Throwable empty = new CompletionException("no cause", null);
    assertSame(empty, Failures.unwrap(empty));
  }
}
