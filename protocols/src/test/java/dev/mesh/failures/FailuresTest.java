package dev.mesh.failures;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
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
        Arguments.of(new ConnectException(), "connection refused"),
        Arguments.of(new NoClassDefFoundError("a/B"), "NoClassDefFoundError: a/B"),
        Arguments.of(
            new IllegalStateException(), "it failed with IllegalStateException and no message"));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void namesTheClassOnlyIfTheMessageIsNotEnough(Throwable failure, String reason) {
    assertEquals(reason, Failures.describe(failure));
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
