package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.pbft.ClientTable;
import dev.mesh.protocols.pbft.PbftClient;
import dev.mesh.protocols.pbft.PbftEffect;
import dev.mesh.protocols.pbft.PbftStatus;
import dev.mesh.protocols.pbft.StableCheckpoint;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import dev.mesh.protocols.pbft.message.Reply;
import dev.mesh.protocols.pbft.message.Signatures;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * One participant's client and replica of one group, through all epochs. It does nothing before its
 * first {@link Mandate}. Not thread-safe.
 *
 * <ul>
 *   <li>The client uses only the latest epoch: {@link PbftClient#redirect}.
 *   <li>Each epoch has its own replica: {@link EpochReplica}, with a {@link SealableTable}.
 *   <li>The state moves from the previous epoch to the current one: {@link HandOver}. Older epochs
 *       are not needed, because a replica approves a change only after the last hand-over.
 * </ul>
 *
 * @param <C> the host's handle for a call
 */
public final class GroupMember<C> implements EpochCore {
  private final GroupContext context;
  private final ClientTable.Machine machine;
  private final BiConsumer<C, Bytes> onAnswer;
  private long nextRequestNumber;
  private Optional<Epoch> epoch = Optional.empty();
  private Bytes groupId = Bytes.EMPTY;
  private Optional<PbftClient<C>> client = Optional.empty();
  private Optional<EpochReplica> replica = Optional.empty();
  private Optional<HandOver> handOver = Optional.empty();
  private boolean isHandOverPending;
  private boolean isStopped;

  /**
   * @param machine the group's machine, in its initial state
   * @param firstRequestNumber greater than the numbers of all earlier requests under this name
   * @param onAnswer takes a call with the answer on which f + 1 replicas agree
   */
  public GroupMember(
      String name,
      Limits limits,
      Host host,
      ClientTable.Machine machine,
      long firstRequestNumber,
      BiConsumer<C, Bytes> onAnswer) {
    this.context = new GroupContext(name, limits, host);
    this.machine = machine;
    this.nextRequestNumber = firstRequestNumber;
    this.onAnswer = onAnswer;
  }

  /** Moves to the mandate's epoch, and starts the replica if it may vote. */
  public List<EpochEffect> onMandate(Mandate mandate) {
    return step(() -> follow(mandate));
  }

  private void follow(Mandate mandate) {
    Chain chain = mandate.chain();
    Epoch current = chain.current();
    long known = epoch.map(Epoch::number).orElse(-1L);
    if (current.number() > known) {
      epoch.ifPresent(context::unlisten);
      epoch = Optional.of(current);
      groupId = current.groupId(context.name);
      context.listen(current, current);
      moveClient(chain, known);
      if (!isStopped) {
        moveReplica(chain);
      }
    }
    if (current.number() >= known
        && replica.isEmpty()
        && !isStopped
        && mandate.groups().contains(context.name)) {
      replica = startReplica(chain, current);
    }
  }

  /**
   * Redirects the open calls. If some epoch has lacked this participant, the group has forgotten
   * which of them have run, so the calls are left to time out.
   */
  private void moveClient(Chain chain, long known) {
    Optional<Signatures> keys = context.host.signatures(chain.current().roster());
    ReplicaSet group = chain.current().replicaSet(context.name);
    boolean hasStayed =
        chain.epochs().stream()
            .filter(it -> it.number() > known)
            .allMatch(it -> it.roster().names().contains(context.host.self()));
    if (client.isPresent() && keys.isPresent() && hasStayed) {
      client.get().redirect(group, keys.get()).forEach(this::send);
    } else {
      client = keys.map(it -> new PbftClient<>(group, it, nextRequestNumber));
    }
  }

  private void moveReplica(Chain chain) {
    Optional<EpochReplica> running = replica;
    dropReplicas();
    isHandOverPending = chain.current().groups().contains(context.name);
    if (isHandOverPending) {
      replica = startReplica(chain, chain.current());
    }
    Optional<Epoch> source = chain.previous().filter(any -> isHandOverPending);
    chain.before(source.orElse(chain.current())).forEach(context::discard);
    source.ifPresent(previous -> startHandOver(chain, previous, running));
  }

  private void startHandOver(Chain chain, Epoch previous, Optional<EpochReplica> running) {
    Optional<EpochReplica> outgoing =
        replica.filter(it -> it.pbft.hasBegun()).isPresent()
            ? Optional.empty()
            : running
                .filter(it -> it.id.equals(previous.groupId(context.name)))
                .or(() -> startReplica(chain, previous));
    if (outgoing.isPresent() || replica.isPresent()) {
      handOver = Optional.of(new HandOver(context, chain, outgoing, replica));
      handOver.get().start();
    }
  }

  private Optional<EpochReplica> startReplica(Chain chain, Epoch of) {
    return EpochReplica.start(
        context, chain, of, new SealableTable(machine, of.replicaSet(context.name)));
  }

  private void dropReplicas() {
    handOver.ifPresent(HandOver::close);
    handOver = Optional.empty();
    replica = Optional.empty();
  }

  @Override
  public List<EpochEffect> onMessages(Bytes id, PeerId from, List<? extends PbftMessage> messages) {
    for (PbftMessage message : messages) {
      if (message instanceof Reply reply && id.equals(groupId)) {
        client
            .flatMap(it -> it.onReply(from, reply))
            .ifPresent(it -> onAnswer.accept(it.call(), it.answer()));
      }
    }
    return step(() -> {
      handOver.ifPresent(it -> it.onMessages(id, from, messages));
      replica.ifPresent(it -> it.onMessages(id, from, messages));
    });
  }

  @Override
  public List<EpochEffect> onPersisted(Bytes id, long number) {
    return step(() -> {
      handOver.ifPresent(it -> it.onPersisted(id, number));
      replica.ifPresent(it -> it.onPersisted(id, number));
    });
  }

  @Override
  public List<EpochEffect> onTick() {
    return step(() -> {
      handOver.ifPresent(HandOver::onTick);
      replica.ifPresent(EpochReplica::onTick);
    });
  }

  /** Runs an input. A replica that needs another build stops alone, and the client goes on. */
  private List<EpochEffect> step(Runnable input) {
    try {
      input.run();
      handOver.ifPresent(HandOver::finishStep);
      reportHandOver();
    } catch (UnreadableCommandException e) {
      stop(String.valueOf(e.getMessage()));
    } catch (MalformedException e) {
      stop("it cannot read the pBFT group's state (" + e.getMessage() + ")");
    }
    return context.drain();
  }

  private void reportHandOver() {
    if (isHandOverPending
        && handOver.map(HandOver::isFinished).orElse(true)
        && replica.map(EpochReplica::isEstablished).orElse(true)) {
      isHandOverPending = false;
      context.add(new EpochEffect.HandedOver(context.name, epoch.orElseThrow().number()));
    }
  }

  private void stop(String reason) {
    isStopped = true;
    isHandOverPending = false;
    dropReplicas();
    context.add(new EpochEffect.Stopped(reason));
  }

  /** Returns whether a call can begin; false while the current list lacks this participant. */
  public boolean hasFreeLane() {
    return client.filter(PbftClient::hasFreeLane).isPresent();
  }

  public boolean isIdle() {
    return client.map(PbftClient::isIdle).orElse(true);
  }

  /** Begins a call. There must be a free lane. */
  public List<EpochEffect> propose(Bytes command, C call) {
    send(client.orElseThrow().propose(command, call));
    nextRequestNumber++;
    return context.drain();
  }

  /** Drops the calls for which nobody waits any more, and repeats the requests that are due. */
  public List<EpochEffect> onClientTick(Predicate<C> isAbandoned) {
    client.ifPresent(it -> it.onTick(isAbandoned).forEach(this::send));
    return context.drain();
  }

  private void send(PbftEffect.Send send) {
    context.send(groupId, send.to(), send.message());
  }

  /** Returns the epoch of the latest mandate. */
  public Optional<Epoch> epoch() {
    return epoch;
  }

  /** Returns the status of the replica in {@link #epoch}, if one runs here. */
  public Optional<PbftStatus> status() {
    return replica.map(it -> it.pbft.status());
  }

  /** Returns the stable checkpoint in {@link #epoch}, unless that checkpoint ends the epoch. */
  public Optional<StableCheckpoint> stableCheckpoint() {
    return replica
        .flatMap(it -> it.pbft.stableCheckpoint())
        .filter(it -> !it.certificate().isFinal());
  }
}
