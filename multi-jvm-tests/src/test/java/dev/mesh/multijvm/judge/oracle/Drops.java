package dev.mesh.multijvm.judge.oracle;

import dev.mesh.multijvm.judge.programs.Call;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Trait;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Run;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Tells whose undos the handlers have dropped. */
final class Drops {
  private record Drop(Run run, Run.Told told) {
    /** Returns the time of the call. Other branches may run before its outcome is noted. */
    int time() {
      return run.entries.get(told.address()).time();
    }

    /** A drop does not reach a call whose undo an {@code unwind} may have begun. */
    boolean reaches(Run.Entry call, boolean surely) {
      return call != null
          && call.time() < time()
          && List.of("all", call.address()).contains(told.outcome())
          && run.entriesOf(Call.UNWIND).stream()
              .filter(it -> it.time() < time() && run.endOfUnwind(it) > call.time())
              .noneMatch(it -> surely || run.endOfUnwind(it) < time());
    }
  }

  private final Log log;
  private final List<Drop> drops = new ArrayList<>();

  Drops(Log log) {
    this.log = log;
    for (Run run : log.runs.values()) {
      run.told.values().stream()
          .filter(it -> it.node().is(Call.DROP_UNDOS))
          .forEach(it -> drops.add(new Drop(run, it)));
    }
  }

  /** Tells whether the undo of a call must not run. */
  boolean isDropped(Run last, Run.Entry call) {
    return dropsOf(call, true)
        .anyMatch(it ->
            !isAddedTooLate(it) && (it.run().equals(last) || isStored(it, Integer.MAX_VALUE)));
  }

  /** Tells whether the mesh must have known at a time that the undo of a call is dropped. */
  boolean isKnownAsDropped(Run.Entry call, int time) {
    return dropsOf(call, true).anyMatch(it -> !isAddedTooLate(it) && isStored(it, time));
  }

  /** Tells whether a drop may count that a deploy or an {@code unwind} has raced. */
  boolean mayBeDropped(Run last, Run.Entry call) {
    return dropsOf(call, false)
        .anyMatch(it -> it.run().equals(last) || it.told().node().has(Option.REMOVED));
  }

  private Stream<Drop> dropsOf(Run.Entry call, boolean surely) {
    return drops.stream().filter(it -> it.reaches(it.run().entries.get(call.address()), surely));
  }

  /** A run has stored a drop before it begins a later step. */
  private boolean isStored(Drop drop, int time) {
    return log.orders.stream()
        .filter(it -> it.run().equals(drop.run()) && it.time() < time)
        .flatMap(it -> Stream.ofNullable(drop.run().entries.get(it.address())))
        .anyMatch(it -> it.time() > drop.time());
  }

  /** Tells whether the old code had begun to end or to unwind when a deploy added the drop. */
  private boolean isAddedTooLate(Drop drop) {
    return drop.told().node().has(Option.ADDED)
        && log.runs.values().stream()
            .filter(it -> it.frame.equals(drop.run().frame) && !it.has(Trait.NEW))
            .anyMatch(
                it -> it.isEnding() || !it.entriesOf(Call.UNWIND, Call.CONTINUE_AS_NEW).isEmpty());
  }
}
