package dev.mesh.pbft;

import dev.mesh.events.Offence;
import dev.mesh.pbft.link.PbftTransport;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.PbftEffect;
import dev.mesh.protocols.pbft.epoch.Chain;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.EpochCore;
import dev.mesh.protocols.pbft.epoch.EpochEffect;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.epoch.Succession;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.PbftCodec;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Vote;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Connects an {@link EpochCore} to the transport and the disk, for the actor that runs the core.
 * Used only by that actor.
 */
final class CoreDriver {
  /** A message that the actor must pass to {@link #onInput}. */
  sealed interface Input extends PbftActor.Command, TrustActor.Command {}

  private record Received(Bytes id, PeerId from, List<PbftMessage> messages, Runnable onDone)
      implements Input {}

  private record Persisted(Bytes id, long number, Optional<Throwable> failure) implements Input {}

  private record Flush() implements Input {}

  /** The receiver of one id. It runs on the transport's threads. */
  private final class Inbox implements PbftTransport.Receiver {
    private final EpochEffect.Listen wanted;

    Inbox(EpochEffect.Listen wanted) {
      this.wanted = wanted;
    }

    /** Keeps an invalid message as evidence, unless the key does not speak for the name today. */
    @Override
    public Optional<PbftMessage> verify(PeerId from, Bytes key, Bytes bytes) {
      try {
        return Optional.of(PbftCodec.decode(bytes))
            .filter(it -> wanted.gate().admits(from, key, it));
      } catch (InvalidMessageException e) {
        if (service.view().epoch().roster().keyOf(from).equals(Optional.of(key))) {
          String detail = "in pBFT group '%s', %s".formatted(name, e.getMessage());
          service.onOffence.accept(new Offence(Offence.Kind.FORGERY, from, detail, bytes));
        }
        throw e;
      }
    }

    @Override
    public void receive(PeerId from, List<PbftMessage> messages, Runnable onDone) {
      actor.accept(new Received(wanted.id(), from, messages, onDone));
    }
  }

  private final PbftService service;
  private final String name;
  private final EpochCore core;
  private final Consumer<Input> actor;
  private final Consumer<EpochEffect> otherEffects;
  private final Set<Bytes> registered = new HashSet<>();
  private final Map<Bytes, ReplicaDisk> disks = new HashMap<>();

  private Bytes currentId = Bytes.EMPTY;
  private Set<Bytes> currentKeys = Set.of();
  private Set<Bytes> previousKeys = Set.of();

  /** The outgoing messages by id, which are sent as one batch at the next {@link Flush}. */
  private Map<Bytes, List<PbftEffect.Send>> unsent = new LinkedHashMap<>();

  CoreDriver(
      PbftService service,
      String name,
      EpochCore core,
      Consumer<Input> actor,
      Consumer<EpochEffect> otherEffects) {
    this.service = service;
    this.name = name;
    this.core = core;
    this.actor = actor;
    this.otherEffects = otherEffects;
  }

  void updateReaders(Chain chain) {
    currentId = chain.current().replicaSet(name).groupId();
    currentKeys = keysOf(chain.current());
    previousKeys = chain.previous().map(CoreDriver::keysOf).orElse(Set.of());
  }

  private static Set<Bytes> keysOf(Epoch epoch) {
    return epoch.roster().entries().stream().map(Roster.Entry::key).collect(Collectors.toSet());
  }

  /**
   * Keeps the messages of an epoch from retired keys, whose names may still be in use. The previous
   * epoch's keys take part in the hand-over, and any key may learn of new epochs.
   */
  private boolean isReader(Bytes id, Bytes key) {
    return currentKeys.contains(key)
        || (previousKeys.contains(key) && !id.equals(currentId))
        || id.equals(Succession.NEWS);
  }

  void onInput(Input input) {
    switch (input) {
      case Received it -> {
        carryOut(core.onMessages(it.id(), it.from(), it.messages()));
        it.onDone().run();
      }
      case Persisted it when it.failure().isPresent() ->
          throw new IllegalStateException(
              "the pBFT replica '%s' cannot write".formatted(name), it.failure().get());
      case Persisted it -> carryOut(core.onPersisted(it.id(), it.number()));
      case Flush _ -> {
        Map<Bytes, List<PbftEffect.Send>> due = unsent;
        unsent = new LinkedHashMap<>();
        due.forEach(this::flush);
      }
    }
  }

  void carryOut(List<EpochEffect> effects) {
    for (EpochEffect effect : effects) {
      switch (effect) {
        case EpochEffect.Send it -> send(it);
        case EpochEffect.Persist it ->
            disks
                .computeIfAbsent(it.id(), id -> new ReplicaDisk(service.host.store, id))
                .write(
                    it.records(),
                    failure ->
                        actor.accept(
                            new Persisted(it.id(), it.number(), Optional.ofNullable(failure))));
        case EpochEffect.Listen it -> {
          registered.add(it.id());
          service.transport.register(it.id(), new Inbox(it));
        }
        case EpochEffect.Unlisten it -> {
          registered.remove(it.id());
          service.transport.unregister(it.id());
        }
        case EpochEffect.Accuse it -> accuse(it.proof());
        default -> otherEffects.accept(effect);
      }
    }
  }

  private void send(EpochEffect.Send send) {
    if (unsent.isEmpty()) {
      actor.accept(new Flush());
    }
    unsent
        .computeIfAbsent(send.id(), any -> new ArrayList<>())
        .add(new PbftEffect.Send(send.to(), send.message()));
  }

  private void flush(Bytes id, List<PbftEffect.Send> sends) {
    service.transport.send(id, sends, key -> isReader(id, key));
    PeerId self = service.host.self();
    List<PbftMessage> own =
        sends.stream().filter(it -> it.to().contains(self)).map(PbftEffect.Send::message).toList();
    if (!own.isEmpty()) {
      carryOut(core.onMessages(id, self, own));
    }
  }

  private void accuse(Equivocation proof) {
    Vote vote = proof.first().vote();
    String detail =
        "in pBFT group '%s', two different votes of kind %s for number %d in view %d"
            .formatted(name, vote.phase(), vote.sequence(), vote.view());
    service.onOffence.accept(
        new Offence(Offence.Kind.EQUIVOCATION, proof.accused(), detail, proof.toBytes()));
  }

  void close() {
    registered.forEach(service.transport::unregister);
  }
}
