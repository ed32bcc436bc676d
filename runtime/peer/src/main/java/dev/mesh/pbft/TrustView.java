package dev.mesh.pbft;

import dev.mesh.pbft.link.Contacts;
import dev.mesh.pbft.link.SigningKey;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.pbft.link.TrustList.Participant;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.Chain;
import dev.mesh.protocols.pbft.epoch.Change;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.epoch.Succession;
import dev.mesh.protocols.pbft.epoch.SuccessionStatus;
import dev.mesh.protocols.pbft.message.Digests;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The lists that a participant knows at one moment, and the role and contacts that follow.
 *
 * @param configured the list in {@code mesh.pbft.trust-list}
 * @param base the epoch from which the configured list was made
 * @param ownKeys this participant's keys, the oldest first
 */
record TrustView(
    PeerId self,
    Roster configured,
    Epoch base,
    List<SigningKey> ownKeys,
    Chain chain,
    SuccessionStatus progress) {

  TrustView updated(List<SigningKey> keys, Succession core) {
    return new TrustView(self, configured, base, keys, core.chain(), core.status());
  }

  Epoch epoch() {
    return chain.current();
  }

  TrustStatus.Role role() {
    Roster roster = epoch().roster();
    if (ownKeys.stream().anyMatch(key -> has(roster, key))) {
      return roster.replicas().contains(self) ? TrustStatus.Role.REPLICA : TrustStatus.Role.CLIENT;
    }
    return ownKeys.stream().anyMatch(key -> has(configured, key) && !wasEverListed(key))
        ? TrustStatus.Role.JOINING
        : TrustStatus.Role.RETIRED;
  }

  private boolean has(Roster roster, SigningKey key) {
    return roster.keyOf(self).equals(Optional.of(key.publicKey()));
  }

  private boolean wasEverListed(SigningKey key) {
    return chain.epochs().stream().anyMatch(it -> has(it.roster(), key));
  }

  /** Returns this participant's retired key, once no hand-over needs that key. */
  Optional<Bytes> erasableKey() {
    SigningKey oldest = ownKeys.get(0);
    boolean isRetired =
        !has(epoch().roster(), oldest) && ownKeys.stream().anyMatch(this::wasEverListed);
    return Optional.of(oldest.publicKey())
        .filter(any -> isRetired && progress.pendingGroups().isEmpty());
  }

  /** Returns the list in force, with the addresses that the operator has changed in the file. */
  TrustList list() {
    return withConfiguredAddresses(epoch());
  }

  private TrustList withConfiguredAddresses(Epoch of) {
    return TrustList.of(
        new Roster(of.roster().entries().stream().map(this::withConfiguredAddress).toList()));
  }

  /** Takes a replica's address from the file, unless a later epoch has moved the replica. */
  private Roster.Entry withConfiguredAddress(Roster.Entry decided) {
    if (decided.address().isEmpty() || hasMoved(decided)) {
      return decided;
    }
    return configured.entries().stream()
        .filter(it ->
            it.name().equals(decided.name())
                && it.key().equals(decided.key())
                && it.address().isPresent())
        .findAny()
        .orElse(decided);
  }

  /**
   * Compares a key's entry with that in the file's epoch, or else in the first epoch with the key.
   */
  private boolean hasMoved(Roster.Entry decided) {
    return Stream.concat(Stream.of(base), chain.epochs().stream())
        .flatMap(it -> it.roster().entries().stream())
        .filter(it -> it.key().equals(decided.key()))
        .limit(1)
        .noneMatch(decided::equals);
  }

  Contacts contacts() {
    List<TrustList> lists = new ArrayList<>(List.of(list()));
    if (!progress.pendingGroups().isEmpty()) {
      chain.previous().map(this::withConfiguredAddresses).ifPresent(lists::add);
    }
    progress.own().map(it -> TrustList.of(it.roster())).ifPresent(lists::add);
    if (role() == TrustStatus.Role.JOINING || base.number() > epoch().number()) {
      lists.add(TrustList.of(configured));
    }
    List<Participant> active = new ArrayList<>(participantsOf(lists));
    if (role() == TrustStatus.Role.RETIRED && !progress.pendingGroups().isEmpty()) {
      // Replicas that have finished the hand-over no longer dial a leaver, so it dials like a
      // client.
      active.add(new Participant(self, Optional.empty(), ownKeys.get(0).publicKey()));
    }
    List<TrustList> all = chain.epochs().stream().map(it -> TrustList.of(it.roster())).toList();
    return new Contacts(
        self,
        ownKeys,
        active,
        participantsOf(all),
        Optional.of(lists.get(0)).filter(any -> epoch().number() == 0));
  }

  private static List<Participant> participantsOf(List<TrustList> lists) {
    return lists.stream().flatMap(it -> it.participants().values().stream()).distinct().toList();
  }

  TrustStatus status(Set<String> joined) {
    Roster roster = epoch().roster();
    SortedMap<String, Long> groups = new TreeMap<>();
    joined.forEach(name -> groups.put(name, epoch().number()));
    progress.pendingGroups().forEach(name -> groups.put(name, epoch().number() - 1));
    return new TrustStatus(
        epoch().number(),
        roster.replicas(),
        roster.names().stream().filter(it -> !roster.replicas().contains(it)).toList(),
        role(),
        roster.quorum(),
        Stream.concat(progress.own().stream(), progress.approvals().values().stream())
            .distinct()
            .map(this::proposal)
            .toList(),
        groups,
        progress.pendingGroups().isEmpty() && erasableKey().isEmpty());
  }

  private TrustStatus.Proposal proposal(Change change) {
    Roster roster = change.roster();
    return new TrustStatus.Proposal(
        Digests.hex(Digests.of(change.toBytes())),
        printable(roster.entries().stream().map(TrustList::line)),
        printable(change.groups().stream()),
        epoch().roster().replicas().stream()
            .filter(it -> change.equals(progress.approvals().get(it)))
            .toList(),
        progress.own().equals(Optional.of(change)) ? List.copyOf(progress.ready()) : List.of(),
        roster.quorum());
  }

  /** Replaces control characters, so that a faulty replica cannot manipulate a terminal. */
  private static List<String> printable(Stream<String> texts) {
    return texts.map(it -> it.replaceAll("\\p{C}", " ")).toList();
  }
}
