package dev.mesh.persistence;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/** Combines completion stages, and waits for them. */
public final class Stages {
  private Stages() {}

  /**
   * Makes one call for each item, all concurrently, and returns the results in the order of the
   * items. If a call fails, the stage fails once all calls have ended.
   */
  public static <T, R> CompletionStage<List<R>> each(
      Collection<T> items, Function<T, CompletionStage<R>> call) {
    List<CompletableFuture<R>> all =
        items.stream().map(item -> call.apply(item).toCompletableFuture()).toList();
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(done -> all.stream().map(CompletableFuture::join).toList());
  }

  /**
   * Blocks until the stage has ended. Returns its result, or throws its unchecked exception without
   * a wrapper.
   */
  public static <T> T await(CompletionStage<T> stage) throws InterruptedException {
    try {
      return stage.toCompletableFuture().get();
    } catch (ExecutionException e) {
      throw Failures.unwrap(e) instanceof RuntimeException cause
          ? cause
          : new CompletionException(e.getCause());
    }
  }
}
