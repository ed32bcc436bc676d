package dev.mesh.groups;

import dev.mesh.groups.calls.ClientRequests;
import dev.mesh.groups.calls.LeaderService;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.raft.Input;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Gets some commands applied in each term of a leader, before any command of a client or of the
 * leader service. See {@link StateMachineFactory#openingCommands}. Used by the {@link RaftReplica}
 * alone.
 */
final class TermOpening {
  private final Optional<Supplier<CompletionStage<List<Bytes>>>> source;
  private final ClientRequests clients;
  private final Runnable wake;
  private Optional<Attempt> attempt = Optional.empty();

  /** The latest term whose commands are applied. */
  private long openTerm = -1;

  /**
   * @param wake makes the replica flush; called on any thread
   */
  TermOpening(
      Optional<Supplier<CompletionStage<List<Bytes>>>> source,
      ClientRequests clients,
      Runnable wake) {
    this.source = source;
    this.clients = clients;
    this.wake = wake;
  }

  /** Returns whether the leader of this term may propose other commands. */
  boolean isOpen(long term) {
    return source.isEmpty() || openTerm == term;
  }

  /**
   * Returns the proposal that is due. Call this only while the term is not open, and after the
   * machine has applied all entries of earlier terms.
   *
   * @throws java.util.concurrent.CompletionException if the machine could not be read
   */
  Optional<Input.Propose> advance(long term) {
    if (attempt.filter(it -> it.term == term).isEmpty()) {
      // A stage may hand out a copy as its future, and that copy must be done before the flush.
      CompletionStage<List<Bytes>> commands = source.orElseThrow().get().toCompletableFuture();
      commands.whenComplete((known, failure) -> wake.run());
      attempt = Optional.of(new Attempt(term, commands.toCompletableFuture()));
    }
    return attempt.orElseThrow().proposal();
  }

  private final class Attempt implements LeaderService.Proposal {
    private final long term;
    private final CompletableFuture<List<Bytes>> commands;
    private boolean isProposed;

    Attempt(long term, CompletableFuture<List<Bytes>> commands) {
      this.term = term;
      this.commands = commands;
    }

    Optional<Input.Propose> proposal() {
      if (isProposed || !commands.isDone()) {
        return Optional.empty();
      } else if (commands.join().isEmpty()) {
        openTerm = term;
        return Optional.empty();
      }
      isProposed = true;
      return Optional.of(clients.ahead(commands.join(), this));
    }

    @Override
    public void accepted() {}

    /** Lets the next flush try again. The waiting commands would meet the same refusal. */
    @Override
    public void refused(String why) {
      isProposed = false;
      clients.refuseGathered(why);
    }

    @Override
    public void tooLarge(int bytes, int maxBytes) {
      throw new IllegalStateException("an opening command has " + bytes + " bytes");
    }

    @Override
    public void applied(Bytes answer) {
      openTerm = term;
      wake.run();
    }
  }
}
