package dev.mesh.persistence;

import dev.mesh.protocols.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/**
 * The calls that a peer has accepted in one actor system and not answered yet. Every future that
 * waits for an actor or a timer is registered ("opened") here, so that it always completes: when
 * its answer arrives, when its time limit expires, or when the actor system ends. After the system
 * has ended, a new call fails at once.
 *
 * <p>A timer thread checks the time limits every 100 ms, because the actor system's own timers stop
 * when the system ends. A Pekko extension; thread-safe. Fast enough for hundreds of thousands of
 * calls a second: opening a call takes a lock that few threads share, and starts no timer.
 */
public final class OpenCalls implements Extension {
  private static final AbstractExtensionId<OpenCalls> ID = Extensions.classic(OpenCalls::new);
  private static final long CHECK_MILLIS = 100;
  private static final int NO_LIMIT = -1;
  private static final int SHARDS = 32; // a power of two

  /**
   * Not the JDK's timer, which also runs the callbacks after an application's {@code orTimeout}.
   */
  private static final ScheduledExecutorService TIMER =
      Executors.newSingleThreadScheduledExecutor(work -> daemon(work, "mesh-call-timer"));

  private final ExtendedActorSystem system;
  private final Shard[] shards = new Shard[SHARDS];

  /**
   * Whether a check of the time limits is scheduled. Checks run only while some open call has a
   * limit.
   */
  private final AtomicBoolean checkScheduled = new AtomicBoolean();

  private OpenCalls(ExtendedActorSystem system) {
    this.system = system;
    for (int i = 0; i < SHARDS; i++) {
      shards[i] = new Shard();
    }
    try {
      system.registerOnTermination(this::end);
    } catch (RejectedExecutionException ended) {
      end();
    }
  }

  public static OpenCalls get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /** Creates the failure of a call that will get no answer. */
  @FunctionalInterface
  public interface Unanswered {
    /**
     * Returns the exception for the call. The exception should say whether the call's outcome is
     * known.
     *
     * @param why the reason for the missing answer, worded as the beginning of a sentence
     * @param uncertain whether an attempt may have taken effect, or may still take effect
     */
    Throwable failure(String why, boolean uncertain);
  }

  /**
   * A future that {@link OpenCalls} fails if no other code completes it in time. The code that
   * carries out the call reports each attempt, so that the failure can say whether the call may
   * have taken effect.
   */
  public abstract static class Call<T> extends CompletableFuture<T> implements Unanswered {
    // Guarded by the shard's lock. The shard is null until the call is opened.
    private Shard shard;
    private Call<?> previous;
    private Call<?> next;
    private int checksLeft;

    // Guarded by this object.
    private boolean underWay; // whether an attempt has begun and not ended
    private boolean uncertain;
    private boolean ended;

    /**
     * Notes that an attempt begins. Returns false if the call has ended: the attempt must then not
     * be made.
     */
    public final synchronized boolean beginAttempt() {
      underWay = !ended;
      return underWay;
    }

    /** Notes that the current attempt had no effect. */
    public final synchronized void attemptRefused() {
      underWay = false;
    }

    /** Notes that the current attempt will get no answer, and may have taken effect. */
    public final synchronized void attemptLost() {
      uncertain |= underWay;
      underWay = false;
    }

    /** Forbids further attempts. Returns whether an earlier attempt may have taken effect. */
    protected final synchronized boolean endAttempts() {
      ended = true;
      return uncertain || underWay;
    }

    /** Fails the call for lack of an answer. */
    public final void giveUp(String why) {
      Throwable failure;
      try {
        failure = failure(why, endAttempts());
      } catch (RuntimeException e) {
        failure = e; // not rethrown, because the caller may have more calls to fail
      }
      completeExceptionally(failure);
    }

    /** Completes the call with a value, or fails it if {@code failure} is not null. */
    public final void settle(T value, Throwable failure) {
      if (failure == null) {
        complete(value);
      } else {
        completeExceptionally(failure);
      }
    }

    @Override
    public boolean complete(T value) {
      close();
      return super.complete(value);
    }

    @Override
    public boolean completeExceptionally(Throwable failure) {
      close();
      return super.completeExceptionally(failure);
    }

    @Override
    public boolean cancel(boolean mayInterruptIfRunning) {
      close();
      return super.cancel(mayInterruptIfRunning);
    }

    private void close() {
      if (shard != null) {
        shard.remove(this);
      }
    }
  }

  private static final class Plain<T> extends Call<T> {
    private final Unanswered unanswered;

    Plain(Unanswered unanswered) {
      this.unanswered = unanswered;
    }

    @Override
    public Throwable failure(String why, boolean uncertain) {
      return unanswered.failure(why, uncertain);
    }
  }

  /** A part of the open calls, in a doubly linked ring that begins and ends at {@code head}. */
  private static final class Shard {
    private final Call<Void> head = new Plain<>((why, uncertain) -> new IllegalStateException(why));
    private boolean ended;

    Shard() {
      head.previous = head;
      head.next = head;
    }

    /** Adds a call. Returns false instead if the actor system has ended. */
    synchronized boolean add(Call<?> call, int checks) {
      if (ended) {
        return false;
      }
      call.shard = this;
      call.checksLeft = checks;
      call.previous = head.previous;
      call.next = head;
      head.previous.next = call;
      head.previous = call;
      return true;
    }

    synchronized void remove(Call<?> call) {
      if (call.next != null) {
        call.previous.next = call.next;
        call.next.previous = call.previous;
        call.previous = null;
        call.next = null;
      }
    }

    /**
     * Moves the calls that have timed out to {@code late}. Returns whether any remaining call has a
     * time limit.
     */
    @SuppressWarnings("ReferenceEquality") // the head ends the ring
    synchronized boolean check(List<Call<?>> late) {
      boolean limited = false;
      for (Call<?> call = head.next, after; call != head; call = after) {
        after = call.next;
        if (call.checksLeft != NO_LIMIT) {
          call.checksLeft--;
          if (call.checksLeft == 0) {
            late.add(call);
            remove(call);
          } else {
            limited = true;
          }
        }
      }
      return limited;
    }

    /** Refuses new calls, and moves the open ones to {@code open}. */
    @SuppressWarnings("ReferenceEquality") // the head ends the ring
    synchronized void end(List<Call<?>> open) {
      ended = true;
      while (head.next != head) {
        open.add(head.next);
        remove(head.next);
      }
    }
  }

  /**
   * Opens a call with a time limit. Without an answer, the call fails at most 200 ms after {@code
   * limit} has passed. If the actor system has ended, the call has already failed when this method
   * returns.
   */
  public <C extends Call<?>> C open(C call, Duration limit) {
    open(call, (int) Math.min(limit.toMillis() / CHECK_MILLIS + 2, Integer.MAX_VALUE));
    if (!checkScheduled.get() && checkScheduled.compareAndSet(false, true)) {
      scheduleCheck();
    }
    return call;
  }

  /**
   * Opens a call with a time limit. Without an answer, the caller gets the failure from {@code
   * unanswered}.
   */
  public <T> Call<T> open(Duration limit, Unanswered unanswered) {
    return open(new Plain<>(unanswered), limit);
  }

  /** Opens a call without a time limit; it ends with the actor system at the latest. */
  public <T> Call<T> open(Unanswered unanswered) {
    return openWithoutLimit(new Plain<>(unanswered));
  }

  /** Opens a call without a time limit; it ends with the actor system at the latest. */
  public <C extends Call<?>> C openWithoutLimit(C call) {
    open(call, NO_LIMIT);
    return call;
  }

  private void open(Call<?> call, int checks) {
    int thread = (int) Thread.currentThread().threadId();
    if (!shards[thread & (SHARDS - 1)].add(call, checks)) {
      call.giveUp("this peer has ended");
    }
  }

  /** Returns a stage with the outcome of {@code work}. It fails if the actor system ends first. */
  public <T> CompletionStage<T> follow(CompletionStage<T> work, Unanswered unanswered) {
    CompletableFuture<T> known = work.toCompletableFuture();
    if (known.isDone()) {
      return known.copy(); // works even after the actor system has ended
    }
    Call<T> call = open(unanswered);
    work.whenComplete(call::settle);
    return call;
  }

  /**
   * Asks an actor. The stage fails with {@link TimeoutException} if no answer comes within {@code
   * timeout}.
   */
  public <Q, A> CompletionStage<A> ask(
      ActorRef<Q> actor, Function<ActorRef<A>, Q> message, Duration timeout) {
    Call<A> call = open(timeout, (why, uncertain) -> new TimeoutException(why));
    if (!call.isDone()) {
      try {
        // Use the dispatcher as the executor. On a machine with two processors, the default
        // executor would start a new thread for each callback of the Scala future.
        AskPattern.<Q, A>ask(actor, message::apply, timeout, Adapter.toTyped(system).scheduler())
            .whenCompleteAsync(call::settle, system.dispatcher());
      } catch (IllegalStateException noTimer) {
        call.giveUp("this peer is ending");
      }
    }
    return call;
  }

  /**
   * Starts the operation {@code next} after a pause.
   *
   * @param unanswered creates the exception to fail with if the actor system ends during the pause
   */
  public <T> CompletionStage<T> after(
      Duration pause, Unanswered unanswered, Supplier<? extends CompletionStage<T>> next) {
    Call<Void> paused = open(unanswered);
    schedule(pause.toMillis(), () -> paused.complete(null));
    return paused.thenComposeAsync(elapsed -> next.get(), system.dispatcher());
  }

  /** Begins a {@link Repeat} with a fixed pause. Give it a bound. */
  public Repeat repeat(Duration pause) {
    return repeat(new Backoff(pause, pause));
  }

  /** Begins a {@link Repeat} with growing pauses. Give it a bound. */
  public Repeat repeat(Backoff pauses) {
    return new Repeat(this, pauses, made -> true);
  }

  /** Runs an action after a pause, unless the actor system ends first. */
  public void runAfter(Duration pause, Runnable action) {
    after(
        pause,
        (why, uncertain) -> new IllegalStateException(why),
        () -> {
          action.run();
          return CompletableFuture.completedStage(null);
        });
  }

  private void scheduleCheck() {
    schedule(CHECK_MILLIS, this::check);
  }

  @SuppressWarnings("FutureReturnValueIgnored") // nothing is cancelled, and no action throws
  private static void schedule(long millis, Runnable action) {
    TIMER.schedule(action, millis, TimeUnit.MILLISECONDS);
  }

  private static Thread daemon(Runnable work, String name) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    return thread;
  }

  private void check() {
    List<Call<?>> late = new ArrayList<>();
    if (check(late)) {
      scheduleCheck();
    } else {
      checkScheduled.set(false);
      // Check again: a call that was opened while checkScheduled was true scheduled no check.
      if (check(late) && checkScheduled.compareAndSet(false, true)) {
        scheduleCheck();
      }
    }
    giveUp(late, "no answer came in time");
  }

  private boolean check(List<Call<?>> late) {
    boolean limited = false;
    for (Shard shard : shards) {
      limited |= shard.check(late);
    }
    return limited;
  }

  /** Fails all open and all later calls. Called when the peer leaves this actor system. */
  public void end() {
    List<Call<?>> open = new ArrayList<>();
    for (Shard shard : shards) {
      shard.end(open);
    }
    giveUp(open, "this peer has ended");
  }

  /** Fails calls on a new thread, because their callbacks may be slow. */
  private static void giveUp(List<Call<?>> calls, String why) {
    if (!calls.isEmpty()) {
      daemon(() -> calls.forEach(call -> call.giveUp(why)), "mesh-unanswered-calls").start();
    }
  }
}
