package dev.mesh.multijvm.judge.stages;

import dev.mesh.multijvm.judge.programs.Dialect;
import dev.mesh.multijvm.judge.programs.Node;
import dev.mesh.multijvm.judge.programs.Option;
import dev.mesh.multijvm.judge.world.Log;
import dev.mesh.multijvm.judge.world.Stage;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** The test kits of all dialects. One thread at a time may use each dialect. */
public final class Kits implements Venue {
  static final String PLAY = "j";

  private final Map<Dialect, Guest> guests = new ConcurrentHashMap<>();

  /** Only Python's kit measures a step's time-out by its own clock. */
  static Stage.Pace paceOf(Dialect dialect) {
    boolean usesRealClock = dialect == Dialect.JAVA || dialect == Dialect.TYPESCRIPT;
    Duration tick = Duration.ofSeconds(1);
    Duration timeout = usesRealClock ? Duration.ofHours(2) : tick.multipliedBy(3);
    return new Stage.Pace(true, tick, timeout, Duration.ofHours(3));
  }

  /** Only Java's kit models predecessors. */
  public static boolean canPlay(Node program, Dialect dialect) {
    return dialect == Dialect.JAVA || !program.words().contains(Option.FOLLOWS.word());
  }

  @Override
  public Log play(Node program, Dialect dialect) {
    if (dialect == Dialect.JAVA) {
      return JavaKit.play(program);
    }
    Guest guest =
        guests.compute(
            dialect, (any, it) -> it != null && it.isAlive() ? it : new Guest(dialect, ""));
    CompletableFuture<Void> played = new CompletableFuture<Void>().orTimeout(2, TimeUnit.MINUTES);
    var _ =
        played.whenComplete(
            (any, timeOut) -> Optional.ofNullable(timeOut).ifPresent(it -> guest.close()));
    try {
      return new GuestKit(guest, program, dialect).play();
    } finally {
      played.complete(null);
    }
  }

  @Override
  public void close() {
    guests.values().forEach(Guest::close);
  }
}
