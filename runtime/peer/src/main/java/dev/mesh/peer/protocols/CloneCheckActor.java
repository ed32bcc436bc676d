package dev.mesh.peer.protocols;

import static dev.mesh.clock.MeshClock.monotonicMillis;

import dev.mesh.peer.protocols.DiscoveryActor.Command;
import dev.mesh.peer.protocols.DiscoveryActor.Environment;
import dev.mesh.peer.protocols.DiscoveryActor.Event;
import dev.mesh.peer.protocols.DiscoveryActor.Greeting;
import dev.mesh.peer.protocols.DiscoveryActor.Report;
import dev.mesh.protocols.discovery.CloneCheck;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.DiscoverySettings;
import java.time.Duration;
import java.util.Optional;
import java.util.SplittableRandom;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * The first behavior of the discovery actor. It hosts the {@link CloneCheck} if this peer has a new
 * address, and then becomes the {@link DiscoveryActor}. Waits for the disk.
 */
public final class CloneCheckActor {
  private final Environment environment;
  private final DiscoverySettings settings;
  private final CloneCheck check;

  private CloneCheckActor(Environment environment, CloneCheck.LastRun former) {
    PeerContext peer = environment.peer();
    ProtocolSettings.Discovery own = peer.settings().discovery();
    this.environment = environment;
    this.settings =
        new DiscoverySettings(own.meshName(), environment.seeds(), own.contactTimeout().toMillis());
    SplittableRandom random = new SplittableRandom();
    Contact self = new Contact(peer.id(), peer.incarnation(), peer.address());
    this.check =
        new CloneCheck(self, former, settings, bound -> random.nextInt(bound), monotonicMillis());
    String status =
        "checking that this peer no longer runs at its former address " + former.address();
    environment.guardian().tell(new Report.Waiting(status));
  }

  public static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context ->
        environment
            .metadata()
            .lastRun()
            .filter(former -> former.needsCheck(environment.peer().address()))
            .map(former -> new CloneCheckActor(environment, former).checking())
            .orElseGet(() -> discovering(environment)));
  }

  /**
   * A clone never gets here. So it keeps the original's address, and checks again at each start.
   */
  private static Behavior<Command> discovering(Environment environment) {
    environment.metadata().saveAddress(environment.peer().address());
    return DiscoveryActor.create(environment);
  }

  private Behavior<Command> checking() {
    return Behaviors.withTimers(timers -> {
      timers.startSingleTimer(Event.TICK, Duration.ZERO);
      return Behaviors.receive(Command.class)
          .onMessage(Greeting.class, this::onGreeting)
          .onMessageEquals(Event.TICK, () -> onTick(timers))
          .onAnyMessage(other -> Behaviors.same())
          .build();
    });
  }

  private Behavior<Command> onGreeting(Greeting greeting) {
    check.onHello(greeting.hello(), monotonicMillis());
    Optional<String> refusal = check.refusal();
    refusal.ifPresent(why -> environment.guardian().tell(new Report.CannotJoin(why)));
    return refusal.isPresent() ? Behaviors.ignore() : Behaviors.same();
  }

  private Behavior<Command> onTick(TimerScheduler<Command> timers) {
    if (check.hasPassed(monotonicMillis())) {
      return discovering(environment);
    }
    check
        .hellos()
        .forEach(it -> environment.peer().refs().greet(it.address(), new Greeting(it.hello())));
    timers.startSingleTimer(Event.TICK, settings.tick(false));
    return Behaviors.same();
  }
}
