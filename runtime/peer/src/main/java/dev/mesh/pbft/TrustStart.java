package dev.mesh.pbft;

import dev.mesh.pbft.link.Ed25519;
import dev.mesh.pbft.link.TrustList;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.epoch.Epoch;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.epoch.Succession;
import dev.mesh.protocols.pbft.message.Limits;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Chooses the epoch from which a participant starts, and checks the configured list against the
 * data folder. Blocks on disk I/O.
 *
 * <ul>
 *   <li>A folder without records starts from the list.
 *   <li>In epoch 0, the list may gain clients and change addresses.
 *   <li>After a change, the folder's chain counts, and the list may be that of any known epoch.
 *   <li>The list of the next epoch only adds contacts, because the hand-over may need this replica.
 *   <li>The list of an even later epoch replaces the chain.
 * </ul>
 */
final class TrustStart {
  private static final String REPLICAS = "pbft-replicas";
  private static final String PARTICIPANTS = "pbft-participants";
  private static final String ANCHOR = "pbft-anchor";
  private static final String SKIPPED = "pbft-skipped";

  final Anchor anchor;
  final Succession succession;

  /** The epoch from which the configured list was made. */
  final Epoch base;

  /** The ids under which the folder has records, except for those from before the anchor. */
  final Set<Bytes> storedIds;

  private final PbftSettings settings;
  private final LocalHost host;
  private final PeerIdentity meta;

  /**
   * @throws IllegalArgumentException if the list does not fit this participant
   */
  TrustStart(PbftSettings settings, LocalHost host, long firstRequestNumber) {
    this.settings = settings;
    this.host = host;
    this.meta = new PeerIdentity(host.store);
    this.storedIds = ReplicaDisk.groupIds(host.store);
    Function<Anchor, Succession> open =
        it -> new Succession(it.epoch(), Limits.USUAL, host, firstRequestNumber);
    Anchor listed = listedAnchor();
    Optional<Anchor> stored = read(ANCHOR, Anchor::readFrom).filter(any -> !storedIds.isEmpty());
    Optional<Succession> resumed = stored.map(open);
    long known = resumed.map(it -> it.chain().current().number()).orElse(0L);
    boolean hasChanged = known > 0 || listed.epoch().number() > 0;
    boolean resumes = stored.isPresent() && hasChanged && listed.epoch().number() <= known + 1;
    if (hasChanged) {
      stored.ifPresent(it -> checkSameOrigin(it, listed));
    }
    this.anchor = resumes ? stored.orElseThrow() : listed;
    this.succession = resumes ? resumed.orElseThrow() : open.apply(listed);
    this.base = resumes ? findBase(listed) : listed.epoch();
    checkOwnKey();
    if (!resumes) {
      storeAnchor();
    }
    read(SKIPPED, in -> in.list(BinaryReader::bytes))
        .ifPresent(ids -> ids.forEach(storedIds::remove));
  }

  private <T> Optional<T> read(String key, Function<BinaryReader, T> reader) {
    return meta.meta(key).map(it -> BinaryReader.readWhole(Bytes.wrap(it), reader));
  }

  private Anchor listedAnchor() {
    Optional<Bytes> digest = settings.restored().map(PbftBackup::digest);
    Anchor listed =
        Anchor.namedIn(settings.list())
            .orElseGet(
                () -> Anchor.first(new GroupIds(settings.list(), settings.meshName(), digest)));
    if (!listed.meshName().equals(settings.meshName())) {
      throw new IllegalArgumentException(
          "the list is from the mesh '%s', but mesh.name is '%s'; use the list of this mesh"
              .formatted(listed.meshName(), settings.meshName()));
    } else if (isFirstReplica(listed) && !listed.backupDigest().equals(digest)) {
      throw new IllegalArgumentException(
          "this replica has started from a backup; keep the line 'restore:' in a list of epoch 0");
    }
    return listed;
  }

  /** Returns whether an anchor is epoch 0, and has this participant as a replica. */
  boolean isFirstReplica(Anchor of) {
    Roster roster = of.epoch().roster();
    return of.epoch().number() == 0
        && roster.replicas().contains(host.self())
        && host.keyIn(roster).isPresent();
  }

  private static void checkSameOrigin(Anchor stored, Anchor listed) {
    if (!stored.meshName().equals(listed.meshName())
        || !stored.backupDigest().equals(listed.backupDigest())) {
      throw new IllegalArgumentException(
          "this data folder has pBFT groups of the mesh '%s', and the list is for another mesh or another restore; use the list that 'mesh trust list' prints, or a new data folder"
              .formatted(stored.meshName()));
    }
  }

  private Epoch findBase(Anchor listed) {
    boolean namesEpoch = settings.list().epoch().isPresent();
    if (namesEpoch
        && succession.chain().epochs().stream()
            .noneMatch(it -> it.number() == listed.epoch().number())) {
      return listed.epoch();
    }
    for (Epoch known : succession.chain().epochs()) {
      if (namesEpoch
          ? known.id().equals(listed.epoch().id())
          : TrustList.of(known.roster()).replicaKeys().equals(settings.list().replicaKeys())) {
        return known;
      }
    }
    throw new IllegalArgumentException(
        "this data folder is in epoch %s, and knows no epoch with this list; start with the former list or the one that 'mesh trust list' prints, and change it with 'mesh trust approve'"
            .formatted(succession.chain().current().number()));
  }

  /** Requires a listed key, unless this participant was removed and has erased its key. */
  private void checkOwnKey() {
    List<Roster> rosters = succession.chain().epochs().stream().map(Epoch::roster).toList();
    boolean wasRemoved =
        !succession.chain().current().roster().names().contains(host.self())
            && rosters.stream().anyMatch(it -> it.names().contains(host.self()));
    boolean isListed =
        Stream.concat(rosters.stream(), Stream.of(settings.list().toRoster()))
            .anyMatch(it -> host.signatures(it).isPresent());
    if (!isListed && !wasRemoved) {
      throw Ed25519.unlisted(host.self(), host.ownKeys.all().get(0));
    }
  }

  private void storeAnchor() {
    if (anchor.epoch().number() == 0) {
      checkAgainstFormerList();
    } else {
      meta.putMeta(
          SKIPPED,
          new BinaryWriter(256).list(storedIds, (id, out) -> out.bytes(id)).done().toArray());
    }
    meta.putMeta(ANCHOR, anchor.toBytes().toArray());
  }

  /** Refuses a changed trust list if the change would invalidate the stored votes and requests. */
  private void checkAgainstFormerList() {
    Bytes replicas = anchor.epoch().replicaSet("").groupId();
    List<String> now = anchor.list().identities();
    List<String> before =
        meta.meta(PARTICIPANTS).map(it -> Bytes.wrap(it).asUtf8().lines().toList()).orElse(now);
    boolean isCompatible =
        meta.meta(REPLICAS).map(Bytes::wrap).orElse(replicas).equals(replicas)
            && now.containsAll(before);
    if (!isCompatible && !storedIds.isEmpty()) {
      throw new IllegalArgumentException(
          "this data folder has votes for the participants %s; keep those, mesh.name and the 'restore:' line. A restart can only add clients or change addresses; make other changes with 'mesh trust approve'"
              .formatted(before));
    }
    meta.putMeta(REPLICAS, replicas.toArray());
    meta.putMeta(PARTICIPANTS, Bytes.utf8(String.join("\n", now)).toArray());
  }
}
