package dev.mesh.mcp.tools;

import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Combines completion stages. */
final class Stages {
  private Stages() {}

  /** Makes a call for all items at once, and returns the results in the order of the items. */
  static <T, R> CompletionStage<List<R>> each(
      Collection<T> items, Function<T, CompletionStage<R>> call) {
    List<CompletableFuture<R>> all =
        items.stream().map(item -> call.apply(item).toCompletableFuture()).toList();
    return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
        .thenApply(done -> all.stream().map(CompletableFuture::join).toList());
  }
}
