package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.Plural;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Founds a mesh: N peers that were started with {@code --expect N} agree to be its founders, and
 * all other peers join it.
 *
 * <ul>
 *   <li><b>One promise</b>: a peer promises to found the mesh with one set of peers, the {@link
 *       FoundingSet}. The peer stores this promise on disk and never makes another. A mesh is
 *       founded when all members of a set have made their promise to that set. So the founders of
 *       two meshes never overlap: four peers that expect three cannot found two meshes.
 *   <li><b>Order of promises</b> ({@code mayPromise}): peers promise in the order of their ids, so
 *       that promises never block each other, like locks that are always taken in one order. In a
 *       set, the member with the lowest id promises when all other members announce that set as
 *       their candidate. Each other member promises after all members with lower ids have promised.
 *   <li><b>Joining</b> ({@code join}): a peer that has made no promise joins the founded mesh. So
 *       does a peer that has made its promise to a different set, if that set shares a member with
 *       the founders. Such a set can never be completed, because the shared member has made its
 *       only promise to the founders.
 * </ul>
 *
 * <p>Not thread-safe. Remembers the announcements of at most {@value #MAX_HEARD} peers.
 */
public final class Bootstrap {
  /**
   * The maximum number of peers whose announcements are remembered. Further peers are ignored until
   * a remembered peer falls silent.
   */
  public static final int MAX_HEARD = 256;

  /** The inputs of the bootstrap. Times are milliseconds of a monotonic clock. */
  public sealed interface Input {
    /** Must come regularly, several times within the contact time-out. */
    record Tick(long nowMillis) implements Input {}

    record AnnouncementReceived(long nowMillis, Announcement announcement) implements Input {}

    /** The answer to {@link Effect.StorePromise}: the promise is on disk. */
    record PromiseStored(FoundingSet promise) implements Input {}

    /** The answer to {@link Effect.StoreMesh}: the mesh is on disk. */
    record MeshStored(FoundedMesh mesh) implements Input {}
  }

  /** The actions that the bootstrap asks its host to carry out. */
  public sealed interface Effect {
    /** Write the promise to disk, then answer with {@link Input.PromiseStored}. */
    record StorePromise(FoundingSet promise) implements Effect {}

    /** Write the mesh to disk, then answer with {@link Input.MeshStored}. */
    record StoreMesh(FoundedMesh mesh) implements Effect {}

    /** This peer belongs to the mesh. Only an {@link Announce} can follow. */
    record MeshJoined(FoundedMesh mesh, boolean asFounder) implements Effect {}

    /** Send the new announcement of this peer to all contacts now. */
    record Announce(Announcement announcement) implements Effect {}

    /** Log a warning. Emitted once for each message. */
    record Warn(String message) implements Effect {}

    /** Stop: this peer cannot continue until an operator helps. Emitted once for each message. */
    record Stuck(String message) implements Effect {}
  }

  private record Heard(Announcement announcement, long atMillis) {}

  private final PeerId self;
  private final int expect;
  private final long contactTimeoutMillis;
  private final Map<PeerId, Heard> heard = new TreeMap<>();
  private final RecentlyLogged logged = new RecentlyLogged();
  private final List<Effect> effects = new ArrayList<>();

  /**
   * This peer's promise, which never changes once it is made. It is on disk if {@link
   * #promiseStored} is true.
   */
  private Optional<FoundingSet> promise;

  private boolean promiseStored;

  /**
   * This peer's mesh, which never changes once it is set. It is on disk if {@link #meshStored} is
   * true.
   */
  private Optional<FoundedMesh> mesh;

  private boolean meshStored;

  /**
   * Whether this peer is a founder of a mesh, but its promise is missing from its data folder. Such
   * a peer must never make another promise.
   */
  private boolean hasLostPromise;

  /** The set that this peer would choose now. */
  private Optional<FoundingSet> candidate = Optional.empty();

  private Announcement announced;
  private long nowMillis;

  /**
   * Creates the bootstrap of {@code self}.
   *
   * @param expect how many founders to wait for; 0 to join an existing mesh only
   * @param contactTimeoutMillis silence after which another peer no longer counts as present
   * @param promise the promise on disk
   * @param mesh the mesh on disk
   */
  public Bootstrap(
      PeerId self,
      int expect,
      long contactTimeoutMillis,
      Optional<FoundingSet> promise,
      Optional<FoundedMesh> mesh) {
    if (expect < 0 || contactTimeoutMillis < 1) {
      throw new IllegalArgumentException(
          "%d expected founders and a contact time-out of %d ms: use at least 0 and 1"
              .formatted(expect, contactTimeoutMillis));
    }
    this.self = self;
    this.expect = expect;
    this.contactTimeoutMillis = contactTimeoutMillis;
    this.promise = promise;
    this.promiseStored = promise.isPresent();
    this.mesh = mesh;
    this.meshStored = mesh.isPresent();
    this.announced = announcement();
  }

  /** Returns the first effects; call it once, before any {@link #handle}. */
  public List<Effect> start(long startMillis) {
    effects.clear();
    nowMillis = startMillis;
    effects.add(new Effect.Announce(announced));
    if (mesh.isPresent()) {
      effects.add(new Effect.MeshJoined(mesh.get(), isFounder()));
    } else {
      advance();
    }
    return List.copyOf(effects);
  }

  public List<Effect> handle(Input input) {
    effects.clear();
    switch (input) {
      case Input.Tick it -> nowMillis = Math.max(nowMillis, it.nowMillis());
      case Input.AnnouncementReceived it -> {
        nowMillis = Math.max(nowMillis, it.nowMillis());
        receive(it.announcement());
      }
      case Input.PromiseStored it -> promiseStored |= promise.equals(Optional.of(it.promise()));
      case Input.MeshStored it -> finish(it.mesh());
    }
    advance();
    return List.copyOf(effects);
  }

  /** Returns what this peer tells others. It contains only promises and meshes that are on disk. */
  public Announcement announcement() {
    return new Announcement(
        self,
        expect,
        candidate,
        promiseStored ? promise : Optional.empty(),
        meshStored ? mesh : Optional.empty());
  }

  /** Returns a human-readable status: what this peer waits for, or which mesh it belongs to. */
  public String status() {
    if (meshStored) {
      return "belongs to mesh " + mesh.orElseThrow().id();
    }
    if (promise.isPresent()) {
      List<PeerId> missing = missingPromises(promise.get());
      return missing.isEmpty()
          ? "founding the mesh"
          : "waiting for %s to found the mesh with this peer".formatted(missing);
    }
    if (expect == 0) {
      return "waiting for a seed that belongs to a mesh";
    }
    int found = 1 + freePeers().size();
    int missing = expect - found;
    return missing <= 0
        ? "agreeing with the others on the founders of the mesh"
        : "waiting for %s: expect = %d, found %d"
            .formatted(Plural.of(missing, "more peer"), expect, found);
  }

  private void receive(Announcement announcement) {
    PeerId sender = announcement.peer();
    boolean hasRoom = heard.size() < MAX_HEARD || heard.containsKey(sender);
    if (mesh.isPresent() || sender.equals(self) || !hasRoom) {
      return;
    }
    if (!isOvertaken(announcement)) {
      heard.put(sender, new Heard(announcement, nowMillis));
    }
    if (announcement.mesh().isEmpty()
        && announcement.expect() != expect
        && announcement.expect() > 0
        && expect > 0) {
      warn(
          ("peer %s expects %s and this peer %d, so they cannot found a mesh together;"
                  + " start all founders with the same --expect")
              .formatted(sender, Plural.of(announcement.expect(), "founder"), expect));
    }
  }

  /**
   * Returns whether the announcement is outdated: it carries no promise, although the sender is
   * known to have made one. A promise is never taken back.
   */
  private boolean isOvertaken(Announcement announcement) {
    return announcement.promise().isEmpty()
        && announcement.mesh().isEmpty()
        && latestOf(announcement.peer()).promise().isPresent();
  }

  /**
   * Takes the next step that the known announcements allow: joins a mesh, founds a mesh, or makes a
   * promise.
   */
  private void advance() {
    if (mesh.isEmpty()) {
      heard.values().removeIf(last -> nowMillis - last.atMillis() > contactTimeoutMillis);
      joinFoundedMesh();
    }
    if (mesh.isEmpty() && promise.isPresent()) {
      foundIfAllPromised(promise.get());
    } else if (mesh.isEmpty()) {
      candidate = chooseCandidate();
      candidate.filter(this::mayPromise).ifPresent(this::promise);
    }
    Announcement latest = announcement();
    if (!latest.equals(announced)) {
      announced = latest;
      effects.add(new Effect.Announce(latest));
    }
  }

  private void joinFoundedMesh() {
    for (Heard last : heard.values()) {
      if (mesh.isEmpty()) {
        last.announcement().mesh().ifPresent(this::join);
      }
    }
  }

  private void join(FoundedMesh other) {
    FoundingSet founders = other.founders();
    if (founders.contains(self)) {
      if (!promise.equals(Optional.of(founders))) {
        hasLostPromise = true;
        reportStuck(
            ("the founders %s of mesh %s include this peer, but its data folder was lost or"
                    + " restored from an old copy; give this peer a new, empty data folder")
                .formatted(founders, other.id()));
      } else if (promiseStored) {
        storeMesh(other);
      }
    } else if (promise.isEmpty() || promise.get().overlaps(founders)) {
      storeMesh(other);
    } else {
      reportStuck(
          ("this peer has promised to found a mesh with %s, but has met mesh %s founded by %s;"
                  + " correct its seeds, or give it a new, empty data folder to join that mesh")
              .formatted(promise.get(), other.id(), founders));
    }
  }

  private void foundIfAllPromised(FoundingSet set) {
    if (promiseStored && missingPromises(set).isEmpty()) {
      storeMesh(FoundedMesh.by(set));
    }
  }

  private void promise(FoundingSet set) {
    promise = Optional.of(set);
    effects.add(new Effect.StorePromise(set));
  }

  private void storeMesh(FoundedMesh joined) {
    mesh = Optional.of(joined);
    effects.add(new Effect.StoreMesh(joined));
  }

  private void finish(FoundedMesh stored) {
    if (!meshStored && mesh.equals(Optional.of(stored))) {
      meshStored = true;
      heard.clear();
      effects.add(new Effect.MeshJoined(stored, isFounder()));
    }
  }

  /**
   * Returns the set to found a mesh with. If other peers have already made promises to sets that
   * include this peer, chooses the lowest of these sets. Otherwise chooses the free peers (those
   * without a promise) with the lowest ids. Empty if too few peers are free, if other peers are
   * completing a set that excludes this peer, or if this peer has lost an earlier promise.
   */
  private Optional<FoundingSet> chooseCandidate() {
    if (expect == 0 || hasLostPromise) {
      return Optional.empty();
    }
    List<FoundingSet> begun =
        heard.values().stream()
            .flatMap(last -> last.announcement().promise().stream())
            .filter(set -> set.size() == expect && canBeCompleted(set))
            .sorted()
            .toList();
    if (!begun.isEmpty()) {
      return begun.stream().filter(set -> set.contains(self)).findFirst();
    }
    TreeSet<PeerId> free = new TreeSet<>(freePeers());
    free.add(self);
    return free.size() < expect
        ? Optional.empty()
        : Optional.of(FoundingSet.of(free.stream().limit(expect).toList()));
  }

  /** Returns whether all members are present and none has made its promise to another set. */
  private boolean canBeCompleted(FoundingSet set) {
    return set.members().stream()
        .filter(member -> !member.equals(self))
        .allMatch(member ->
            heard.containsKey(member) && latestOf(member).promise().stream().allMatch(set::equals));
  }

  /** Returns whether it is this peer's turn to make its promise to {@code set}. */
  private boolean mayPromise(FoundingSet set) {
    if (!set.contains(self)) {
      return false;
    }
    boolean isLowest = set.members().get(0).equals(self);
    return set.members().stream()
        .filter(member -> !member.equals(self))
        .filter(member -> isLowest || member.compareTo(self) < 0)
        .allMatch(member ->
            hasPromised(member, set)
                || (isLowest && latestOf(member).candidate().equals(Optional.of(set))));
  }

  private boolean hasPromised(PeerId member, FoundingSet set) {
    return latestOf(member).promise().equals(Optional.of(set));
  }

  private List<PeerId> missingPromises(FoundingSet set) {
    return set.members().stream()
        .filter(member -> !member.equals(self) && !hasPromised(member, set))
        .toList();
  }

  private Announcement latestOf(PeerId peer) {
    Heard last = heard.get(peer);
    return last != null
        ? last.announcement()
        : new Announcement(peer, 0, Optional.empty(), Optional.empty(), Optional.empty());
  }

  /**
   * Returns the other peers that expect the same number of founders and have made no promise yet.
   */
  private Collection<PeerId> freePeers() {
    return heard.values().stream()
        .map(Heard::announcement)
        .filter(other -> other.expect() == expect)
        .filter(other -> other.promise().isEmpty() && other.mesh().isEmpty())
        .map(Announcement::peer)
        .toList();
  }

  private boolean isFounder() {
    return mesh.orElseThrow().founders().contains(self);
  }

  private void warn(String message) {
    if (logged.add(message)) {
      effects.add(new Effect.Warn(message));
    }
  }

  private void reportStuck(String message) {
    if (logged.add(message)) {
      effects.add(new Effect.Stuck(message));
    }
  }
}
