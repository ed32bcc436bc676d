package dev.mesh.groups.calls;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.Pair;
import org.apache.pekko.stream.javadsl.Source;

/** Makes streams from calls that wait for the next change. */
public final class Watches {
  private Watches() {}

  /** A call that waits for the next element of a stream. */
  @FunctionalInterface
  public interface Next<T> {
    /**
     * Waits for the element after {@code last}.
     *
     * @param isOver says whether the stream has ended, so that the call may stop waiting
     */
    CompletionStage<T> after(T last, BooleanSupplier isOver);
  }

  /** Returns the endless stream of the elements after {@code start}. */
  public static <T> Source<T, NotUsed> follow(T start, Next<T> next) {
    return Source.lazySource(() -> follow(start, next, new AtomicBoolean()))
        .mapMaterializedValue(later -> NotUsed.getInstance());
  }

  private static <T> Source<T, NotUsed> follow(T start, Next<T> next, AtomicBoolean isOver) {
    return Source.<T, T>unfoldAsync(
            start,
            last -> next.after(last, isOver::get).thenApply(it -> Optional.of(Pair.create(it, it))))
        .watchTermination((unused, ended) -> {
          ended.whenComplete((done, failure) -> isOver.set(true));
          return unused;
        });
  }
}
