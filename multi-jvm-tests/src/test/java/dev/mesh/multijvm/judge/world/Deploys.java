package dev.mesh.multijvm.judge.world;

import dev.mesh.multijvm.judge.programs.Event;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.programs.Trait;
import java.util.EnumSet;
import java.util.Set;

/** The code that the workers have for one play. Thread-safe. */
final class Deploys {
  private final Log log;
  private final Stage stage;
  private final Set<Trait> code = EnumSet.noneOf(Trait.class);

  Deploys(Log log, Stage stage) {
    this.log = log;
    this.stage = stage;
  }

  /** Deploys the bugs that no event will bring. */
  void begin() {
    if (log.program.has(Option.KEEP_ALIVE) && log.program.text(Option.KIT).equals("checks")) {
      return; // a kept run would have bad code, and its dry replay good code
    }
    Set<String> words = log.program.words();
    set(
        Trait.BAD,
        words.contains(Option.BUG.word())
            && !(words.contains(Event.BAD_DEPLOY.word()) && allows(Event.BAD_DEPLOY)));
  }

  /** A kit's checks rule out a deploy in the middle of a run. */
  boolean allows(Event event) {
    return !log.program.has(Option.KIT)
        || !Set.of(Event.DEPLOY, Event.BAD_DEPLOY, Event.ROLLBACK, Event.PROMOTE).contains(event);
  }

  synchronized void toggle(Trait trait) {
    set(trait, !code.contains(trait));
  }

  synchronized void set(Trait trait, boolean isOn) {
    if (isOn ? code.add(trait) : code.remove(trait)) {
      log.write("CODE " + code);
      stage.deploy(log.play, code.stream().map(Trait::word).toList());
    }
  }
}
