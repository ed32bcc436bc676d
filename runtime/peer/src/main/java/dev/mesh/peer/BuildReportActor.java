package dev.mesh.peer;

import dev.mesh.peer.protocols.PeerMetadata;
import dev.mesh.peer.state.PeerUpdate;
import dev.mesh.peer.state.PeerUpdate.DirectoryChanged;
import dev.mesh.peer.state.PeerUpdates;
import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.directory.BuildReporter;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.FeatureLevels.Report;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;

/**
 * Hosts {@link BuildReporter}: tells group 0 which build this peer runs, and confirms a raise of
 * the feature level. Waits for the disk, so it needs a dispatcher that may block.
 */
final class BuildReportActor extends AbstractBehavior<BuildReportActor.Command> {
  /** The pause before a report is sent again, if no newer directory arrives. */
  private static final Duration RETRY = Duration.ofSeconds(1);

  sealed interface Command {}

  private record Updated(PeerUpdate update) implements Command {}

  private enum Event implements Command {
    ANSWERED,
    RETRY
  }

  /**
   * The dependencies of this actor.
   *
   * @param updates publishes each directory after it is on disk
   * @param propose sends a command to group 0; its stages end within a time limit
   */
  record Environment(
      BuildReporter reporter,
      PeerUpdates updates,
      PeerMetadata metadata,
      Function<DirectoryCommand, CompletionStage<DirectoryAnswer>> propose) {}

  private final TimerScheduler<Command> timers;
  private final Environment environment;
  private Directory directory = Directory.EMPTY;
  private Optional<Report> underWay = Optional.empty();

  static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> new BuildReportActor(context, timers, environment)));
  }

  private BuildReportActor(
      ActorContext<Command> context, TimerScheduler<Command> timers, Environment environment) {
    super(context);
    this.timers = timers;
    this.environment = environment;
    environment
        .updates()
        .subscribe(
            context.messageAdapter(PeerUpdate.class, Updated::new), Set.of(DirectoryChanged.class));
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(Updated.class, this::onUpdated)
        .onMessageEquals(Event.ANSWERED, this::onAnswered)
        .onMessageEquals(Event.RETRY, this::reportIfDue)
        .build();
  }

  private Behavior<Command> onUpdated(Updated updated) {
    directory = ((DirectoryChanged) updated.update()).directory();
    int promise = environment.reporter().promise(directory);
    if (promise != environment.metadata().promisedLevel()) {
      environment.metadata().savePromisedLevel(promise);
    }
    return reportIfDue();
  }

  private Behavior<Command> reportIfDue() {
    if (underWay.isEmpty()) {
      underWay = environment.reporter().report(directory);
      underWay.ifPresent(report ->
          getContext()
              .pipeToSelf(
                  environment.propose().apply(new DirectoryCommand.ReportBuild(report)),
                  (answer, failure) -> Event.ANSWERED));
    }
    return this;
  }

  /** Sends the next report. Only the directory shows whether the last one has counted. */
  private Behavior<Command> onAnswered() {
    boolean isStillDue = underWay.equals(environment.reporter().report(directory));
    underWay = Optional.empty();
    if (isStillDue) {
      timers.startSingleTimer(Event.RETRY, RETRY);
      return this;
    }
    return reportIfDue();
  }
}
