package dev.mesh.lock.service;

import dev.mesh.groups.calls.Watches;
import dev.mesh.lock.Election;
import dev.mesh.lock.Lease;
import dev.mesh.lock.MeshLock;
import dev.mesh.protocols.locks.Claim;
import dev.mesh.protocols.locks.LockView;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.javadsl.Source;

/** An election whose leader is the holder of a lock. */
record LockElection(LockService service, MeshLock lock) implements Election {
  @Override
  public CompletionStage<Lease> campaign() {
    return lock.acquire(SessionLocks.LONGEST_WAIT);
  }

  @Override
  public CompletionStage<Optional<Leader>> leader() {
    return service.find(lock.name()).thenApply(LockElection::leaderOf);
  }

  @Override
  public Source<Optional<Leader>, NotUsed> watch() {
    Optional<Leader> unknown = Optional.of(new Leader("", 0)); // differs from every answer
    return Watches.follow(
        unknown,
        (last, isOver) ->
            service
                .awaitLock(lock.name(), view -> !leaderOf(view).equals(last), isOver)
                .thenApply(LockElection::leaderOf));
  }

  private static Optional<Leader> leaderOf(Optional<LockView> lock) {
    return lock.map(view -> {
      Claim holder = view.holders().get(0);
      return new Leader(view.owners().get(holder.session()), holder.token());
    });
  }
}
