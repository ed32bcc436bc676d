package dev.mesh.peer.protocols;

import dev.mesh.persistence.raftlog.HeldReplicas;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.PeerIdentity;
import dev.mesh.persistence.store.Store;
import dev.mesh.persistence.store.StoreReader;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.directory.Build;
import dev.mesh.protocols.directory.Directory;
import dev.mesh.protocols.discovery.CloneCheck;
import dev.mesh.protocols.discovery.Contact;
import dev.mesh.protocols.discovery.FoundedMesh;
import dev.mesh.protocols.discovery.FoundingSet;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data on disk about a peer and its mesh: its id, the founding set that it has promised to
 * join, its mesh, the latest directory, and the addresses of the other peers. All methods wait for
 * the disk.
 */
public final class PeerMetadata {
  private static final Logger LOG = LoggerFactory.getLogger(PeerMetadata.class);

  // The metadata keys. A list of peers is stored as text, with one line for each peer.
  private static final String PROMISE = "promise";
  private static final String FORGOTTEN = "forgotten";
  private static final String LOSS = "loss-millis";
  private static final String CONTACTS = "contacts";
  private static final String ADDRESS = "address";
  private static final String DIRECTORY = "directory";
  private static final String INCARNATION = "incarnation";
  private static final String STAMP = "stamp";
  private static final String PROMISED_LEVEL = "promised-level";
  private static final String PLACE_LOST = "place-lost";

  private final Store store;
  private final PeerIdentity identity;

  private PeerMetadata(Store store) {
    this.store = store;
    this.identity = new PeerIdentity(store);
  }

  /** Returns the metadata of the peer that owns the store. */
  public static PeerMetadata in(Store store) {
    return new PeerMetadata(store);
  }

  Store store() {
    return store;
  }

  /**
   * Returns the id of this peer. A new folder gets a new id. A peer that has lost its place in the
   * mesh ({@link #losePlace}) also gets a new id: its replicas are erased, and it joins the mesh as
   * a new peer.
   *
   * @param name the first part of a new id
   */
  public PeerId self(String name) {
    identity.meta(PLACE_LOST).ifPresent(why -> becomeNewcomer(text(why)));
    return identity.peerId(() -> PeerId.of(name, new SecureRandom().nextInt()));
  }

  private void becomeNewcomer(String why) {
    Batch erasure = new Batch();
    HeldReplicas.eraseAll(erasure);
    identity.forgetPeer(List.of(PROMISE, DIRECTORY, STAMP, PROMISED_LEVEL, PLACE_LOST), erasure);
    LOG.warn(
        "This peer has erased its replicas and takes a new id: {}. It fetches its state from the"
            + " others",
        why);
  }

  /**
   * Records that this peer cannot continue under its id. The peer gets a new id at its next start
   * on this folder.
   */
  public void losePlace(String why) {
    put(PLACE_LOST, why);
  }

  /** Returns a greater number at each call, even if the clock has moved backwards. */
  public long nextIncarnation() {
    long next = Math.max(number(INCARNATION) + 1, System.currentTimeMillis());
    put(INCARNATION, next);
    return next;
  }

  /**
   * Returns the folder's stamp, a growing number that reveals an old copy of the folder; 0 for a
   * new folder.
   */
  public long stamp() {
    return number(STAMP);
  }

  public void saveStamp(long stamp) {
    put(STAMP, stamp);
  }

  /** Returns the feature level that a build must support to run on this folder. */
  public int promisedLevel() {
    return (int) Math.max(Build.BASE_LEVEL, number(PROMISED_LEVEL));
  }

  public void savePromisedLevel(int level) {
    put(PROMISED_LEVEL, level);
  }

  Optional<FoundingSet> promise() {
    return lines(PROMISE).map(PeerMetadata::founders);
  }

  void save(FoundingSet promise) {
    put(PROMISE, text(promise.members()));
  }

  /** Returns the mesh that this peer belongs to. */
  public Optional<FoundedMesh> mesh() {
    return identity.founders().map(founders -> FoundedMesh.by(founders).without(forgotten()));
  }

  /**
   * Saves the mesh that this peer belongs to. If the mesh has begun a new generation (after the
   * loss of a majority), also clears the record of erased replicas, so that their groups can be
   * founded again at this peer.
   */
  public void save(FoundedMesh mesh) {
    Batch changes = new Batch();
    if (!mesh.forgotten().equals(forgotten())) {
      HeldReplicas.forgetErased(store, changes);
      if (identity.founders().isPresent()) { // a newcomer has lost nothing
        put(LOSS, System.currentTimeMillis());
      }
    }
    identity.putMeta(FORGOTTEN, utf8(text(mesh.forgotten())), changes);
    identity.putFounders(mesh.founders());
  }

  /** Returns when this peer last went on to a new generation of its mesh, which may lack writes. */
  public Optional<Long> lossMillis() {
    return Optional.of(number(LOSS)).filter(it -> it > 0);
  }

  private List<PeerId> forgotten() {
    return lines(FORGOTTEN).orElse(List.of()).stream().map(PeerId::new).toList();
  }

  List<Contact> contacts() {
    return contactsIn(store);
  }

  /** Returns the other peers that the owner of a store has known. */
  public static List<Contact> contactsIn(StoreReader store) {
    return PeerIdentity.meta(store, CONTACTS).stream()
        .flatMap(bytes -> text(bytes).lines())
        .map(line -> line.split(" "))
        .map(part -> new Contact(new PeerId(part[0]), Long.parseLong(part[1]), part[2]))
        .toList();
  }

  void save(Collection<Contact> contacts) {
    put(
        CONTACTS,
        contacts.stream()
            .map(known -> known.peer() + " " + known.incarnation() + " " + known.address())
            .collect(Collectors.joining("\n")));
  }

  /** Returns the last run of this peer; empty if it had no mesh, or has not saved its address. */
  Optional<CloneCheck.LastRun> lastRun() {
    return identity
        .meta(ADDRESS)
        .flatMap(
            address -> mesh().map(it -> new CloneCheck.LastRun(text(address), it, contacts())));
  }

  void saveAddress(String address) {
    put(ADDRESS, address);
  }

  /** Returns the latest directory that this peer has saved. */
  public Optional<Directory> directory() {
    return directory(store);
  }

  /** Returns the directory as {@link #directory()} does, from any reader of a store. */
  public static Optional<Directory> directory(StoreReader store) {
    return PeerIdentity.meta(store, DIRECTORY).map(bytes -> Directory.fromBytes(Bytes.wrap(bytes)));
  }

  public void save(Directory directory) {
    identity.putMeta(DIRECTORY, directory.toBytes().toArray());
  }

  private static FoundingSet founders(List<String> members) {
    return FoundingSet.of(members.stream().map(PeerId::new).toList());
  }

  private static String text(List<PeerId> peers) {
    return peers.stream().map(PeerId::value).collect(Collectors.joining("\n"));
  }

  private Optional<List<String>> lines(String key) {
    return identity.meta(key).map(bytes -> text(bytes).lines().toList());
  }

  private static String text(byte[] utf8) {
    return new String(utf8, StandardCharsets.UTF_8);
  }

  private long number(String key) {
    return identity.meta(key).map(bytes -> ByteBuffer.wrap(bytes).getLong()).orElse(0L);
  }

  private void put(String key, long number) {
    identity.putMeta(key, ByteBuffer.allocate(Long.BYTES).putLong(number).array());
  }

  private void put(String key, String text) {
    identity.putMeta(key, utf8(text));
  }

  private static byte[] utf8(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
