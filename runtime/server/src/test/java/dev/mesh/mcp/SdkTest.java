package dev.mesh.mcp;

import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.persistence.Failures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SdkTest {
  @Test
  void failsTheAnswerIfAnOperatorOverflowsTheStackLater() {
    CompletableFuture<String> result = new CompletableFuture<>();
    CompletionStage<String> answer =
        Sdk.toStage(
            Sdk.fromStage(result)
                .map(
                    it -> {
                      throw new StackOverflowError();
                    }));
    result.complete("done");
    ExecutionException failure =
        assertThrows(
            ExecutionException.class, () -> answer.toCompletableFuture().get(30, TimeUnit.SECONDS));
    assertInstanceOf(StackOverflowError.class, Failures.unwrap(failure));
  }
}
