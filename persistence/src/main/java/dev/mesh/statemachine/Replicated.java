package dev.mesh.statemachine;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import io.netty.channel.EventLoopGroup;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * An application's state machine that a group of peers replicates.
 *
 * <pre>{@code
 * // Counter is the application's ReplicatedMachine.
 * Replicated counter = mesh.replicate("counter", Counter::empty).toCompletableFuture().join();
 * counter.propose(Bytes.utf8("+1")).thenAccept(answer -> System.out.println(answer.asUtf8()));
 * }</pre>
 *
 * <p>It can be used at every peer, with or without a replica. Thread-safe; no method blocks.
 *
 * <p>Every stage ends within {@code mesh.replication.call-timeout}; {@link #read} makes two calls,
 * and may take twice as long. Stages fail with {@code ReplicatedLogException}, whose reason says
 * whether the call may have taken effect.
 */
@SuppressWarnings({"deprecation", "MissingOverride"}) // keeps the earlier name working
public interface Replicated extends dev.mesh.replicated.Replicated {
  String name();

  /**
   * Applies a command to the machine. The stage completes with the machine's answer once the
   * command is on disk at a majority of the replicas. The command is applied at most once. If the
   * stage fails with {@code OUTCOME_UNKNOWN}, for example because the leader died, the command may
   * have been applied.
   *
   * @param command at most 256 KiB long; with pBFT, less than 128 KiB
   */
  CompletionStage<Bytes> propose(Bytes command);

  /**
   * Runs a linearizable query on the machine: the answer reflects every command that was
   * acknowledged before this call, at any peer. Fails with {@link IllegalArgumentException} if the
   * machine cannot answer.
   */
  CompletionStage<Bytes> read(Bytes query);

  /** Runs a query on the nearest replica, whose state may be out of date. */
  CompletionStage<Bytes> readStale(Bytes query);

  /**
   * Returns whether this peer's replica believes that it leads. Another replica may lead by now.
   */
  boolean isLeader();

  /**
   * Returns the leader that this peer's replica knows; empty if it knows none, or if this peer has
   * no replica.
   */
  Optional<PeerId> leader();

  /**
   * Returns the single-threaded event loop that runs this peer's replicas and their connections. An
   * application that serves clients with Netty may register its channels here: then no command or
   * answer is handed from thread to thread, because the stage of a call that is made on this loop
   * does not go to a callback thread. Code on this loop must be short and must not block, because
   * it would delay all groups of this peer.
   */
  EventLoopGroup loop();
}
