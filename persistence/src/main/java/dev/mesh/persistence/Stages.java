package dev.mesh.persistence;

import dev.mesh.failures.Failures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;
import java.util.stream.IntStream;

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

  /** Divides items into lots of up to {@code size}. */
  public static <T> List<List<T>> lots(List<T> items, int size) {
    return IntStream.iterate(0, from -> from < items.size(), from -> from + size)
        .mapToObj(from -> List.copyOf(items.subList(from, Math.min(from + size, items.size()))))
        .toList();
  }

  /**
   * Makes one call for each lot of up to {@code size} items, one after the other, until one fails.
   */
  public static <T, R> CompletionStage<List<R>> inLots(
      List<T> items, int size, Function<List<T>, CompletionStage<R>> call) {
    List<R> results = new ArrayList<>();
    CompletionStage<Void> done = CompletableFuture.completedStage(null);
    for (List<T> lot : lots(items, size)) {
      done = done.thenCompose(before -> call.apply(lot)).thenAccept(results::add);
    }
    return done.thenApply(all -> results);
  }
}
