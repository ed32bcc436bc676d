package dev.mesh.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.events.Offence;
import dev.mesh.events.Offence.Sighting;
import dev.mesh.gossip.MeshGossip;
import dev.mesh.peer.state.PeerState;
import dev.mesh.persistence.OpenCalls;
import dev.mesh.persistence.store.Batch;
import dev.mesh.persistence.store.Keyspace;
import dev.mesh.persistence.store.Records;
import dev.mesh.persistence.store.Store;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.message.Equivocation;
import dev.mesh.protocols.pbft.message.PublicKeys;
import dev.mesh.protocols.reputation.ReputationEvent;
import dev.mesh.protocols.reputation.ReputationRecorder;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records offences (protocol violations) of peers. For each accused peer, the latest offence of
 * each kind is stored on disk and spread by gossip. An offence lowers the accused peer's
 * reputation. An offence that another peer reports counts only if its proof is valid. Thread-safe.
 */
public final class EvidenceLog {
  private static final Logger LOG = LoggerFactory.getLogger(EvidenceLog.class);
  private static final String PREFIX = "mesh/evidence/";
  private static final String AFTER_PREFIX = "mesh/evidence0";
  private static final int VERSION = 1;
  private static final int MAX_KEPT = 256;

  /** A repeated offence is stored and logged at most once in this time. */
  private static final Duration QUIET_TIME = Duration.ofMinutes(1);

  /** How long a replica counts as faulty after an offence. */
  private static final Duration FAULTY_TIME = Duration.ofDays(1);

  private final Store store;
  private final PeerState state;
  private final InstantSource clock;
  private final MeshGossip gossip;
  private final OpenCalls calls;

  /** The verified offences, by their keys in the store. */
  private final Map<String, Sighting> kept = new HashMap<>();

  private final Set<String> unpublished = new HashSet<>();
  private ReputationRecorder reputation = (peer, event, times) -> {};

  EvidenceLog(
      Store store, PeerState state, MeshGossip gossip, OpenCalls calls, InstantSource clock) {
    this.clock = clock;
    this.store = store;
    this.state = state;
    this.gossip = gossip;
    this.calls = calls;
    store.scan(Keyspace.META, PREFIX.getBytes(UTF_8), AFTER_PREFIX.getBytes(UTF_8), this::restore);
  }

  private synchronized boolean restore(byte[] key, byte[] record) {
    int length = Records.open(record, VERSION, store, Keyspace.META, key).remaining();
    decode(Bytes.wrap(record, Records.HEADER, length), true).ifPresent(this::keep);
    return true;
  }

  synchronized void reportTo(ReputationRecorder recorder) {
    reputation = recorder;
  }

  /** Begins to check the proofs of equivocation that arrive by gossip. */
  void checkProofsWith(PublicKeys keys) {
    gossip.subscribe(
        PREFIX,
        (key, value) ->
            value
                .flatMap(it -> decode(Bytes.wrap(it), false))
                .filter(it -> isProven(it.offence(), keys))
                .ifPresent(this::adopt));
  }

  private static boolean isProven(Offence offence, PublicKeys keys) {
    try {
      Equivocation proof = Equivocation.fromBytes(offence.proof());
      return offence.kind() == Offence.Kind.EQUIVOCATION
          && proof.accused().equals(offence.accused())
          && proof.isProven(keys);
    } catch (BinaryReader.MalformedException | IllegalArgumentException e) {
      return false;
    }
  }

  private synchronized void adopt(Sighting proven) {
    if (!kept.containsKey(key(proven))) {
      add(new Sighting(proven.offence(), proven.reporter(), clock.instant(), true));
    }
  }

  /** Records an offence that this peer has seen. */
  void record(Offence offence) {
    add(new Sighting(offence, state.self(), clock.instant(), true));
  }

  private synchronized void add(Sighting sighting) {
    Offence offence = sighting.offence();
    ReputationEvent event =
        offence.kind() == Offence.Kind.DISSENT
            ? ReputationEvent.WRONG_RESULT
            : ReputationEvent.BYZANTINE_MESSAGE;
    state
        .directory()
        .peersCalled(offence.accused().value())
        .forEach(peer -> reputation.record(peer, event, 1));
    Sighting before = kept.get(key(sighting));
    if (before != null && before.time().plus(QUIET_TIME).isAfter(sighting.time())) {
      return;
    }
    LOG.warn("Evidence against {}: {}", offence.accused(), offence.detail());
    Batch batch =
        new Batch()
            .put(
                Keyspace.META,
                key(sighting).getBytes(UTF_8),
                Records.seal(VERSION, encode(sighting)));
    keep(sighting);
    if (kept.size() > MAX_KEPT) {
      String oldest = key(Collections.min(kept.values(), Comparator.comparing(Sighting::time)));
      kept.remove(oldest);
      batch.delete(Keyspace.META, oldest.getBytes(UTF_8));
      gossip.delete(oldest);
    }
    store.write(batch, Store.Durability.SYNCED);
  }

  private void keep(Sighting sighting) {
    kept.put(key(sighting), sighting);
    if (sighting.reporter().equals(state.self())) {
      publishSoon(key(sighting));
    }
  }

  private synchronized void publishSoon(String key) {
    if (unpublished.add(key)) {
      calls.runAfter(Duration.ofSeconds(1), () -> publish(key));
    }
  }

  /**
   * Publishes an offence by gossip. Tries again after a refusal, because gossip starts only when
   * this peer is a member of its mesh.
   */
  private synchronized void publish(String key) {
    unpublished.remove(key);
    if (kept.containsKey(key)) {
      gossip
          .publish(key, encode(kept.get(key)))
          .exceptionally(refused -> {
            publishSoon(key);
            return null;
          });
    }
  }

  /** Returns the verified offences and the reported ones, newest first. */
  public synchronized List<Sighting> all() {
    Map<String, Sighting> all = new HashMap<>(kept);
    gossip
        .list(PREFIX)
        .values()
        .forEach(value ->
            decode(Bytes.wrap(value), false).ifPresent(it -> all.putIfAbsent(key(it), it)));
    return all.values().stream().sorted(Comparator.comparing(Sighting::time).reversed()).toList();
  }

  /** Returns the participants of pBFT with a verified offence within the last day. */
  public synchronized Set<PeerId> knownFaulty() {
    Instant since = clock.instant().minus(FAULTY_TIME);
    return kept.values().stream()
        .filter(it -> it.offence().kind() != Offence.Kind.DISSENT && it.time().isAfter(since))
        .map(it -> it.offence().accused())
        .collect(Collectors.toSet());
  }

  private static String key(Sighting sighting) {
    return PREFIX + sighting.offence().kind() + "/" + sighting.offence().accused();
  }

  static byte[] encode(Sighting sighting) {
    Offence offence = sighting.offence();
    BinaryWriter out =
        new BinaryWriter(1024).constant(offence.kind()).text(offence.accused().value());
    out.text(offence.detail()).bytes(offence.proof());
    return out.text(sighting.reporter().value())
        .i64(sighting.time().toEpochMilli())
        .done()
        .toArray();
  }

  private static Optional<Sighting> decode(Bytes bytes, boolean isVerified) {
    try {
      BinaryReader in = new BinaryReader(bytes);
      // Control characters are replaced, so that a hostile peer cannot manipulate a terminal.
      Offence offence =
          new Offence(
              in.constant(Offence.Kind.values()),
              new PeerId(in.text()),
              in.text().replaceAll("\\p{C}", " "),
              in.bytes());
      return Optional.of(
          new Sighting(offence, new PeerId(in.text()), Instant.ofEpochMilli(in.i64()), isVerified));
    } catch (BinaryReader.MalformedException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }
}
