package dev.mesh.peer;

import static dev.mesh.clock.MeshClock.monotonicMillis;

import dev.mesh.persistence.machine.directory.DirectoryAnswer;
import dev.mesh.persistence.machine.directory.DirectoryCommand;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.directory.FolderStamp;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;

/**
 * Hosts {@link FolderStamp}, which notices when a peer was started on an old copy of its folder. A
 * stamp is a growing number. This actor writes each new stamp to the folder, then asks group 0 to
 * record it. Stops when group 0 refuses a stamp. Waits for the disk, so it needs a dispatcher that
 * may block.
 */
final class FolderStampActor extends AbstractBehavior<FolderStampActor.Command> {
  private static final Duration CHECK_EVERY = Duration.ofSeconds(1);

  sealed interface Command {}

  private enum Check implements Command {
    INSTANCE
  }

  private record Answered(Optional<DirectoryAnswer> answer) implements Command {}

  /**
   * The dependencies of this actor.
   *
   * @param read returns the stamp of the folder
   * @param write saves a stamp; returns when it is on disk
   * @param directory returns the latest directory that this peer knows
   * @param propose sends a command to group 0; its stages end within a time limit
   * @param onPlaceLost called with the reason why this peer cannot continue under its id
   */
  record Environment(
      PeerId self,
      LongSupplier read,
      LongConsumer write,
      Supplier<Directory> directory,
      Function<DirectoryCommand, CompletionStage<DirectoryAnswer>> propose,
      Consumer<String> onPlaceLost) {}

  private final Environment environment;
  private final FolderStamp stamp;

  static Behavior<Command> create(Environment environment) {
    return Behaviors.setup(context ->
        Behaviors.withTimers(timers -> {
          timers.startTimerWithFixedDelay(Check.INSTANCE, Duration.ZERO, CHECK_EVERY);
          return new FolderStampActor(context, environment);
        }));
  }

  private FolderStampActor(ActorContext<Command> context, Environment environment) {
    super(context);
    this.environment = environment;
    this.stamp = new FolderStamp(environment.self(), environment.read().getAsLong());
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessageEquals(Check.INSTANCE, this::onCheck)
        .onMessage(Answered.class, this::onAnswered)
        .build();
  }

  private Behavior<Command> onCheck() {
    OptionalLong next = stamp.nextToRecord(monotonicMillis(), environment.directory().get());
    if (next.isPresent()) {
      environment.write().accept(next.getAsLong());
      getContext()
          .pipeToSelf(
              environment
                  .propose()
                  .apply(new DirectoryCommand.Stamp(environment.self(), next.getAsLong())),
              (answer, failure) -> new Answered(Optional.ofNullable(answer)));
    }
    return this;
  }

  private Behavior<Command> onAnswered(Answered answered) {
    if (answered.answer().isEmpty()) {
      stamp.onNoAnswer();
      return this;
    }
    Optional<String> refusal = answered.answer().get().refusal();
    if (refusal.isPresent()) {
      environment.onPlaceLost().accept(refusal.get());
      return Behaviors.stopped();
    }
    stamp.onRecorded(monotonicMillis(), environment.directory().get());
    return onCheck();
  }
}
