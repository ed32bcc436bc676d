package dev.mesh.pbft;

import dev.mesh.failures.Failures;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.Change;
import dev.mesh.protocols.pbft.epoch.ChangeRefusedException;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.EpochEffect;
import dev.mesh.protocols.pbft.epoch.Mandate;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.epoch.Succession;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.slf4j.Logger;

/**
 * Runs this participant's {@link Succession}, passes its mandates to the groups, and erases retired
 * keys. If the disk fails, the actor stops, and the groups stay in their epoch until the peer
 * restarts.
 */
final class TrustActor extends AbstractBehavior<TrustActor.Command> {
  sealed interface Command permits CoreDriver.Input, Join, HandedOver, Choose, Erased, Tick {}

  record Join(String group, Consumer<Mandate> follower) implements Command {}

  record HandedOver(String group, long epoch) implements Command {}

  /** Approves a roster, or withdraws if there is none. The answer comes when that is in force. */
  record Choose(Optional<Roster> roster, OpenCalls.Call<TrustView> replyTo) implements Command {}

  private record Erased(Optional<Throwable> failure) implements Command {}

  private record Tick() implements Command {}

  private final PbftService service;
  private final Succession core;
  private final CoreDriver driver;
  private final List<Consumer<Mandate>> followers = new ArrayList<>();

  /** The operator's open calls of the current epoch. {@link TrustChanges} limits their number. */
  private final List<Choose> open = new ArrayList<>();

  /** The last key whose erasure has begun. A failed erasure is repeated at the next start. */
  private Optional<Bytes> erasing = Optional.empty();

  static Behavior<Command> create(PbftService service, Succession core) {
    return Behaviors.withTimers(timers -> {
      timers.startTimerWithFixedDelay(new Tick(), service.settings.tick());
      return Behaviors.setup(context -> new TrustActor(context, service, core));
    });
  }

  private TrustActor(ActorContext<Command> context, PbftService service, Succession core) {
    super(context);
    context.setLoggerName(TrustActor.class);
    this.service = service;
    this.core = core;
    this.driver =
        new CoreDriver(service, Epoch.CONTROL, core, context.getSelf()::tell, this::carryOut);
    step(core.start());
  }

  @Override
  public Receive<Command> createReceive() {
    return newReceiveBuilder()
        .onMessage(CoreDriver.Input.class, this::onInput)
        .onMessage(Tick.class, any -> step(core.onTick()))
        .onMessage(Join.class, this::onJoin)
        .onMessage(HandedOver.class, it -> step(core.onHandedOver(it.group(), it.epoch())))
        .onMessage(Choose.class, this::onChoose)
        .onMessage(Erased.class, this::onErased)
        .onSignal(PostStop.class, this::onPostStop)
        .build();
  }

  private Behavior<Command> onInput(CoreDriver.Input input) {
    driver.onInput(input);
    return updateView();
  }

  private Behavior<Command> onJoin(Join join) {
    followers.add(join.follower());
    return step(core.join(join.group()));
  }

  private Behavior<Command> onChoose(Choose choice) {
    try {
      if (choice.roster().equals(Optional.of(core.chain().current().roster()))
          && core.chain().current().number() > 0) {
        choice.replyTo().complete(service.view()); // the other operators were faster
      } else if (choice.replyTo().beginAttempt()) {
        List<EpochEffect> effects = choice.roster().map(core::approve).orElseGet(core::withdraw);
        open.add(choice);
        step(effects);
      }
    } catch (ChangeRefusedException e) {
      choice
          .replyTo()
          .completeExceptionally(
              switch (e.reason()) {
                case RETIRED_KEY, TOO_LARGE -> new IllegalArgumentException(e.getMessage());
                default -> new IllegalStateException(e.getMessage());
              });
    }
    return this;
  }

  private Behavior<Command> step(List<EpochEffect> effects) {
    driver.carryOut(effects);
    return updateView();
  }

  private void carryOut(EpochEffect effect) {
    if (effect instanceof EpochEffect.Publish it) {
      updateView();
      driver.updateReaders(it.mandate().chain());
      followers.forEach(follower -> follower.accept(it.mandate()));
    } else if (effect instanceof EpochEffect.Diverged) {
      getContext()
          .getLog()
          .warn(
              "The pBFT replicas disagree about the approvals of trust lists. Run the same build at all of them");
    } else {
      throw new IllegalStateException("no rule for " + effect);
    }
  }

  private Behavior<Command> updateView() {
    TrustView before = service.view();
    TrustView now = before.updated(service.host.ownKeys.all(), core);
    if (!now.equals(before)) {
      service.updateView(now);
    }
    List<Epoch> epochs = now.chain().epochs();
    for (int next = before.chain().epochs().size(); next < epochs.size(); next++) {
      announce(epochs.get(next), epochs.get(next - 1));
    }
    open.forEach(it -> answer(it, now, now.epoch().number() > before.epoch().number()));
    open.removeIf(it -> it.replyTo().isDone());
    now.erasableKey().filter(key -> !erasing.equals(Optional.of(key))).ifPresent(this::erase);
    return this;
  }

  private void announce(Epoch epoch, Epoch before) {
    List<PeerId> replicas = epoch.roster().replicas();
    getContext()
        .getLog()
        .info("pBFT is in epoch {}, with the replicas {}", epoch.number(), replicas);
    service.listeners.forEach(
        it -> it.onReplicasChanged(epoch.number(), replicas, before.roster().replicas()));
  }

  private static void answer(Choose choice, TrustView view, boolean isDecided) {
    Optional<Roster> chosen =
        isDecided ? Optional.of(view.epoch().roster()) : view.progress().own().map(Change::roster);
    if (!chosen.equals(choice.roster())) {
      choice
          .replyTo()
          .completeExceptionally(
              new IllegalStateException(
                  isDecided
                      ? "the replicas have decided epoch %s meanwhile; 'mesh trust list' prints its list"
                          .formatted(view.epoch().number())
                      : "a later call has replaced this one; 'mesh trust status' shows what this replica approves"));
    } else if (isDecided || view.progress().isOwnOrdered()) {
      choice.replyTo().complete(view);
    }
  }

  private void erase(Bytes key) {
    erasing = Optional.of(key);
    getContext()
        .pipeToSelf(
            CompletableFuture.runAsync(() -> service.host.ownKeys.erase(key), service.blocking()),
            (done, failure) -> new Erased(Optional.ofNullable(failure)));
  }

  private Behavior<Command> onErased(Erased erased) {
    Logger log = getContext().getLog();
    erased
        .failure()
        .ifPresentOrElse(
            it ->
                log.error(
                    "This peer cannot erase its retired pBFT key ({}). Repair the data folder, and restart the peer",
                    Failures.describe(it)),
            () ->
                log.info(
                    "This peer has replaced its retired key in {}. Destroy your copies of the old file",
                    SigningKey.FILE));
    return updateView();
  }

  private Behavior<Command> onPostStop(PostStop signal) {
    driver.close();
    return this;
  }
}
