package dev.mesh.protocols.pbft.epoch;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.ChangeRefusedException.Reason;
import dev.mesh.protocols.pbft.message.InvalidMessageException;
import dev.mesh.protocols.pbft.message.Limits;
import dev.mesh.protocols.pbft.message.Notice;
import dev.mesh.protocols.pbft.message.PbftMessage;
import dev.mesh.protocols.pbft.message.Signatures;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * One participant's part in deciding and learning the next list. Clients and newcomers run it, too.
 * Not thread-safe.
 *
 * <ol>
 *   <li>An operator approves a list: {@link #approve}, with the promise in {@link Pledge}.
 *   <li>The new replicas show that they are ready: {@link Readiness}.
 *   <li>The control group counts 2f + 1 approvals: {@link Approvals}, run by {@link Approver}.
 *   <li>Its final checkpoint is a {@link Link}. Participants keep comparing their epochs, and pass
 *       on the links that others lack.
 *   <li>Once the link is on disk, a {@link Mandate} tells each {@link GroupMember} to move.
 * </ol>
 */
public final class Succession implements EpochCore {
  /** The id of all {@link Notice}s, and of the stored chain. It is the same in each epoch. */
  public static final Bytes NEWS = Epoch.derive(Bytes.EMPTY, "news", Bytes.EMPTY);

  private static final int ANNOUNCE_TICKS = 3;

  private final GroupContext context;
  private final ChainStore store;
  private final long firstRequestNumber;
  private final SortedSet<String> joined = new TreeSet<>();
  private final Set<String> handedOver = new HashSet<>();

  /** The part of the store's chain that is known to be on disk. */
  private Chain chain;

  private Optional<Approver> approver = Optional.empty();
  private boolean wasOrIsReplica;
  private boolean isMandateDue = true;
  private long ticks;

  /**
   * Reads the stored chain.
   *
   * @param anchor the epoch that the operator has named; the same at each start, or a later one
   *     than all stored epochs
   * @throws IllegalArgumentException if the stored chain does not follow from the anchor
   */
  public Succession(Epoch anchor, Limits limits, Host host, long firstRequestNumber) {
    this.context = new GroupContext(Epoch.CONTROL, limits, host);
    this.store = new ChainStore(context, anchor);
    this.firstRequestNumber = firstRequestNumber;
    this.chain = store.chain();
  }

  /** Starts in the latest stored epoch. Must be the first input. */
  public List<EpochEffect> start() {
    context.add(new EpochEffect.Listen(NEWS, (from, key, message) -> isReadableNotice(message)));
    enterEpoch();
    return finishStep();
  }

  /**
   * Admits notices over any connection, because the receiver may not know the sender's key yet. So
   * a malformed notice is no evidence against a name.
   */
  private static boolean isReadableNotice(PbftMessage message) {
    try {
      return message instanceof Notice it
          && switch (it.kind()) {
            case EPOCH -> BinaryReader.readWhole(it.content(), BinaryReader::i64) >= 0;
            case LINK ->
                BinaryReader.readWhole(it.content(), Link::readFrom).certificate().isFinal();
            case OFFER -> BinaryReader.readWhole(it.content(), Change::readFrom).epoch() > 0;
            case READY -> true;
          };
    } catch (MalformedException | InvalidMessageException | IllegalArgumentException e) {
      return false;
    }
  }

  private void enterEpoch() {
    Epoch epoch = chain.current();
    handedOver.clear();
    chain.before(epoch).forEach(context::discard);
    approver = Approver.start(context, store, firstRequestNumber);
    approver.ifPresent(any -> context.listen(epoch, epoch));
    wasOrIsReplica =
        approver.isPresent()
            || chain.previous().map(Epoch::roster).flatMap(context::replicaKeys).isPresent();
    chain
        .linkAfter(epoch.number() - 1)
        .ifPresent(it -> context.send(NEWS, neighbours(), it.toNotice()));
    announce(neighbours());
  }

  /** Notes that this participant runs a group. A {@link Mandate} follows. */
  public List<EpochEffect> join(String group) {
    joined.add(group);
    isMandateDue = true;
    return finishStep();
  }

  /** Notes that a group needs nothing from before this epoch any more. */
  public List<EpochEffect> onHandedOver(String group, long epoch) {
    if (epoch == chain.current().number()) {
      handedOver.add(group);
    }
    return finishStep();
  }

  /**
   * Approves the next list, in place of any earlier approval. The host must have joined each group
   * of which it has records or a backup.
   *
   * @throws ChangeRefusedException if this participant cannot approve the list now
   */
  public List<EpochEffect> approve(Roster roster) {
    Epoch epoch = chain.current();
    if (roster.equals(epoch.roster())) {
      throw new ChangeRefusedException(
          Reason.UNCHANGED,
          "this list is in force already, as epoch %s; it needs no approval"
              .formatted(epoch.number()));
    }
    Approver own = requireApprover();
    Change change = new Change(epoch.number() + 1, roster, joined);
    checkContent(change);
    if (!pendingGroups().isEmpty()) {
      throw new ChangeRefusedException(
          Reason.UNFINISHED,
          "the groups %s have not reached epoch %s at this peer; join them, and try again when they have"
              .formatted(pendingGroups(), epoch.number()));
    } else if (epoch.number() == 0 && own.replica.pbft.status().tolerance(Set.of()) < 0) {
      // Earlier releases have no control group, so the pledge could not even be withdrawn.
      throw new ChangeRefusedException(
          Reason.NO_QUORUM,
          "fewer than %s replicas can vote on a change; start or upgrade the others, and try again"
              .formatted(epoch.roster().quorum()));
    }
    own.choose(Optional.of(change));
    return finishStep();
  }

  private void checkContent(Change change) {
    List<PeerId> reusing =
        change.roster().entries().stream()
            .filter(chain::reusesKey)
            .map(Roster.Entry::name)
            .toList();
    int bytes = new Approvals.Stance(Optional.of(change), true).toBytes().length();
    if (!reusing.isEmpty()) {
      throw new ChangeRefusedException(
          Reason.RETIRED_KEY,
          "the keys of %s are retired, or belong to other names; make new keys".formatted(reusing));
    } else if (bytes > Limits.MAX_COMMAND_BYTES) {
      throw new ChangeRefusedException(
          Reason.TOO_LARGE,
          "the list and the names of the groups have %s bytes, and a change takes up to %s; use a backup and a restore"
              .formatted(bytes, Limits.MAX_COMMAND_BYTES));
    }
  }

  /**
   * Withdraws this replica's approval. The change may still be decided until {@link
   * SuccessionStatus#isOwnOrdered} holds.
   *
   * @throws ChangeRefusedException if this participant is no replica
   */
  public List<EpochEffect> withdraw() {
    requireApprover().choose(Optional.empty());
    return finishStep();
  }

  private Approver requireApprover() {
    if (approver.isEmpty()) {
      throw new ChangeRefusedException(
          Reason.NOT_A_REPLICA,
          "this peer is no replica in epoch %s; ask one of %s"
              .formatted(chain.current().number(), chain.current().roster().replicas()));
    }
    return approver.get();
  }

  @Override
  public List<EpochEffect> onMessages(Bytes id, PeerId from, List<? extends PbftMessage> messages) {
    if (id.equals(NEWS)) {
      messages.forEach(it -> onNotice(from, (Notice) it));
    } else {
      approver.ifPresent(it -> it.replica.onMessages(id, from, messages));
    }
    return finishStep();
  }

  private void onNotice(PeerId from, Notice notice) {
    BinaryReader in = new BinaryReader(notice.content().compact());
    switch (notice.kind()) {
      case EPOCH -> onAnnounced(from, in.i64());
      case LINK -> store.add(Link.readFrom(in));
      case OFFER -> onOffer(from, Change.readFrom(in));
      case READY -> approver.ifPresent(it -> it.onReady(from, notice.content()));
    }
  }

  private void onAnnounced(PeerId from, long epoch) {
    chain.linkAfter(epoch).ifPresent(it -> context.send(NEWS, List.of(from), it.toNotice()));
    if (epoch > chain.current().number()) {
      announce(List.of(from));
    }
  }

  /** Answers that this participant is ready, if it holds its new key and runs all the groups. */
  private void onOffer(PeerId from, Change change) {
    Epoch epoch = chain.current();
    if (change.epoch() == epoch.number() + 1
        && epoch.roster().replicas().contains(from)
        && joined.containsAll(change.groups())
        && pendingGroups().isEmpty()) {
      offeredKeys(change.roster())
          .map(keys -> new Notice(Notice.Kind.READY, keys.sign(Readiness.statement(epoch, change))))
          .ifPresent(ready -> context.send(NEWS, List.of(from), ready));
    }
  }

  private Optional<Signatures> offeredKeys(Roster roster) {
    try {
      return context.replicaKeys(roster);
    } catch (IllegalArgumentException e) {
      return Optional.empty(); // a liar can offer keys or addresses that the host cannot read
    }
  }

  @Override
  public List<EpochEffect> onPersisted(Bytes id, long number) {
    if (id.equals(NEWS)) {
      store.onPersisted(number);
      isMandateDue = true;
    } else {
      approver.ifPresent(it -> it.replica.onPersisted(id, number));
    }
    return finishStep();
  }

  @Override
  public List<EpochEffect> onTick() {
    approver.ifPresent(Approver::onTick);
    if (++ticks % ANNOUNCE_TICKS == 0) {
      announce(neighbours());
    }
    return finishStep();
  }

  private void announce(List<PeerId> to) {
    Bytes epoch = new BinaryWriter(Long.BYTES).i64(chain.current().number()).done();
    context.send(NEWS, to, new Notice(Notice.Kind.EPOCH, epoch));
  }

  private List<PeerId> neighbours() {
    return Stream.concat(Stream.of(chain.current()), chain.previous().stream())
        .flatMap(it -> it.roster().names().stream())
        .distinct()
        .toList();
  }

  private List<EpochEffect> finishStep() {
    if (store.isDurable() && store.chain().current().number() > chain.current().number()) {
      context.unlisten(chain.current());
      chain = store.chain();
      enterEpoch();
    }
    if (store.isDurable() && isMandateDue) {
      isMandateDue = false;
      Optional<Roster> candidate = approver.flatMap(Approver::own).map(Change::roster);
      context.add(
          new EpochEffect.Publish(
              new Mandate(chain, select(joined, store.pledge()::allows), candidate)));
    }
    approver.ifPresent(Approver::finishStep);
    return context.drain();
  }

  private Set<String> pendingGroups() {
    return select(chain.current().groups(), it -> wasOrIsReplica && !handedOver.contains(it));
  }

  private static Set<String> select(Set<String> groups, Predicate<String> condition) {
    return Collections.unmodifiableSet(new TreeSet<>(groups.stream().filter(condition).toList()));
  }

  public Chain chain() {
    return chain;
  }

  public SuccessionStatus status() {
    return new SuccessionStatus(
        chain.current(),
        approver.map(it -> it.approvals.byReplica()).orElse(Map.of()),
        approver.flatMap(Approver::own),
        approver.map(Approver::isOrdered).orElse(true),
        approver.map(Approver::ready).orElse(Set.of()),
        pendingGroups(),
        select(joined, it -> !store.pledge().allows(it)));
  }
}
