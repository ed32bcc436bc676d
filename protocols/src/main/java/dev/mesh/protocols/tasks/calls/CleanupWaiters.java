package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.state.LedgerState;
import dev.mesh.protocols.tasks.workflows.Cleanups;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The calls that wait for a clean-up which may or may not come. Only the last report of the stopped
 * run shows whether it was in a first step. Calls also wait here for the clean-up that only shows a
 * stopping exact task.
 */
final class CleanupWaiters {
  private record Name(PeerId caller, long call) {}

  private record Waiter(PeerId caller, Call.Get call, long since) {}

  private final LedgerState state;
  private final BiConsumer<PeerId, Call.Get> handler;
  private final Map<Name, Waiter> waiters = new LinkedHashMap<>();

  /**
   * @param handler gets a call again, with what is left of its wait
   */
  CleanupWaiters(LedgerState state, BiConsumer<PeerId, Call.Get> handler) {
    this.state = state;
    this.handler = handler;
  }

  boolean isUndecided(String id) {
    return Cleanups.stoppedBefore(id)
            .filter(it ->
                state.holds().isStopping(it)
                    || state.findBrief(it).filter(row -> row.record().isStopping()).isPresent())
            .isPresent()
        && !state.isKnown(id);
  }

  void add(PeerId caller, Call.Get call, long now) {
    waiters.putIfAbsent(new Name(caller, call.number()), new Waiter(caller, call, now));
  }

  boolean isEmpty() {
    return waiters.isEmpty();
  }

  void tick(long now) {
    for (Waiter it : List.copyOf(waiters.values())) {
      Call.Get call = it.call();
      boolean isUndecided = isUndecided(call.id());
      long waited = now - it.since();
      if (!isUndecided || waited >= call.waitMillis()) {
        waiters.remove(new Name(it.caller(), call.number()));
        // Only a call that still waits learns that no clean-up was needed.
        long passed = isUndecided ? waited : Math.min(waited, call.waitMillis() - 1);
        handler.accept(it.caller(), (Call.Get) call.afterWaiting(passed));
      }
    }
  }
}
