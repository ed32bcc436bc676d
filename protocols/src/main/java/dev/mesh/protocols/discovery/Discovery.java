package dev.mesh.protocols.discovery;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.partition.Verdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the other peers of the mesh and enters their cluster. A peer regularly sends a {@link
 * Hello} to its contacts and learns of more contacts from their hellos. Seeds are the first
 * contacts and have no other role.
 *
 * <p>A peer is settled when it belongs to a mesh and is in a cluster with a majority of the
 * registered peers. Until then, it greets all contacts and asks for answers. A settled peer greets
 * a few random contacts at each tick. It drops the contacts of peers that have left, and greets the
 * seeds at which no peer runs ever more rarely.
 *
 * <p>Where to find each rule:
 *
 * <ul>
 *   <li>which peers are refused: {@link HelloRules};
 *   <li>when this peer gives up, because others refuse it: {@link JoinAttempt};
 *   <li>when to join, form or leave a cluster: {@link ClusterEntry};
 *   <li>which contacts are kept: {@link Contacts};
 *   <li>which generation of the mesh to follow: {@code compareGenerations}.
 * </ul>
 *
 * <p>Not thread-safe. Bounds: {@value Contacts#MAX} contacts, {@value #MAX_HELLOS} messages at a
 * tick, {@value Hello#MAX_CONTACTS} contacts in a message.
 */
public final class Discovery {
  /**
   * The maximum number of contacts that are greeted at once. If there are more, some are chosen at
   * random.
   */
  public static final int MAX_HELLOS = 64;

  private static final String HOW_TO_RETURN = "; to come back it needs a new, empty data folder";

  /** The inputs of discovery. Times are milliseconds of a monotonic clock. */
  public sealed interface Input {
    /** Must come every {@link DiscoverySettings#tick}. */
    record Tick(long nowMillis) implements Input {}

    record HelloReceived(long nowMillis, Hello hello) implements Input {}

    /**
     * The host has found that this peer cannot join the cluster of another peer.
     *
     * @param wantsAnswer whether the other peer has asked for a hello
     */
    record Refused(long nowMillis, Refusal refusal, boolean wantsAnswer) implements Input {}

    /** This peer's {@link Bootstrap} has something new to announce. */
    record AnnouncementChanged(long nowMillis, Announcement announcement) implements Input {}

    record ClusterChanged(long nowMillis, ClusterView view) implements Input {}

    /**
     * This peer is on its way out of the cluster. It sends no more hellos: the peers that stay
     * would take it for a second cluster, and might leave theirs.
     */
    record Exiting() implements Input {}

    /**
     * The {@link dev.mesh.protocols.partition.PartitionJudge} has decided on which side of a
     * partition this peer is.
     *
     * @param side the registered peers that all hear each other
     */
    record PartitionJudged(long nowMillis, Verdict verdict, Set<PeerId> side) implements Input {}

    /**
     * The mesh has registered these peers.
     *
     * @param peers the registered peers; empty while they are unknown, in which case the founders
     *     count as registered
     */
    record RegistryChanged(Set<PeerId> peers) implements Input {}

    /** The directory says at which feature level the mesh was founded. */
    record FoundedAt(int level) implements Input {}

    /** The actor system at {@code address} has removed and quarantined the local actor system. */
    record QuarantinedBy(String address) implements Input {}

    /** The local actor system drops all messages to and from the one at {@code address}. */
    record HasQuarantined(String address) implements Input {}
  }

  /** The actions that discovery asks its host to carry out. */
  public sealed interface Effect {
    record SendHello(String address, Hello hello) implements Effect {}

    /** Give the announcement of another peer to {@link Bootstrap}. */
    record DeliverAnnouncement(Announcement announcement) implements Effect {}

    /**
     * Store the contact for the next start of this peer. The contact is new, or its peer has
     * restarted.
     */
    record ContactLearned(Contact contact) implements Effect {}

    /**
     * Forget the contact, also on disk: its peer is silent, unregistered and not in the cluster.
     */
    record ContactDropped(Contact contact) implements Effect {}

    /** Form a cluster with this peer as its first member. */
    record FormCluster() implements Effect {}

    /** Join the cluster through any of these addresses. */
    record JoinCluster(List<String> addresses) implements Effect {
      public JoinCluster {
        addresses = List.copyOf(addresses);
      }
    }

    /** Replace the actor system, because the current system cannot enter the right cluster. */
    record RestartSystem(String why) implements Effect {}

    /**
     * Remember this generation of the mesh and replace the actor system. The other peers have
     * removed lost peers from the mesh, and this peer is still a member.
     */
    record FollowGeneration(FoundedMesh mesh) implements Effect {}

    /** Stop: an operator has made the mesh forget this peer (see {@link FoundedMesh}). */
    record ForgottenByMesh(String why) implements Effect {}

    /** Stop: this peer cannot join, and waiting cannot help. */
    record GiveUp(Refusal refusal) implements Effect {}

    /** Log that a peer was refused. Each message is logged once. */
    record PeerRefused(PeerId peer, String message) implements Effect {}
  }

  private final Contact self;
  private final DiscoverySettings settings;
  private final RandomSource random;
  private final Contacts contacts;
  private final ClusterEntry entry;
  private final JoinAttempt attempt;
  private final HelloRules rules;
  private final OtherReleases otherReleases;
  private final RecentlyLogged refusals = new RecentlyLogged();
  private final List<Effect> effects = new ArrayList<>();
  private Announcement announcement;
  private int protocolVersion = Hello.PROTOCOL_VERSION;
  private long tickedAtMillis;
  private boolean isExiting;

  /** When this peer was last unsettled or learned of a contact. */
  private long newsAtMillis;

  /** How often the vacant seeds were greeted since this peer has settled or dropped a contact. */
  private int seedRounds;

  private long seedsGreetedAtMillis;

  /** The hellos of the latest {@link #greetAll}, by address. */
  private final Map<String, Hello> greeted = new HashMap<>();

  /**
   * Creates the discovery of one run of a peer.
   *
   * @param announcement the first announcement of this peer's {@link Bootstrap}
   * @param remembered the contacts that earlier runs have learned
   */
  public Discovery(
      Contact self,
      DiscoverySettings settings,
      RandomSource random,
      Announcement announcement,
      List<Contact> remembered) {
    this.self = self;
    this.settings = settings;
    this.random = random;
    this.contacts = new Contacts(self, settings);
    this.entry = new ClusterEntry(self.peer(), settings, contacts);
    this.attempt = new JoinAttempt(self.peer(), settings.contactTimeoutMillis(), contacts, entry);
    this.rules = new HelloRules(self, settings.meshName());
    this.otherReleases = new OtherReleases(settings.contactTimeoutMillis());
    updateAnnouncement(announcement);
    remembered.forEach(contact -> contacts.add(contact, entry.registeredPeers()));
  }

  public List<Effect> handle(Input input) {
    effects.clear();
    switch (input) {
      case Input.Tick it -> tick(it.nowMillis());
      case Input.HelloReceived it -> receive(it.hello(), it.nowMillis());
      case Input.Refused it -> {
        attempt.onRefused(it.refusal(), it.nowMillis());
        if (it.wantsAnswer()) {
          greet(it.refusal().address(), false);
        }
      }
      case Input.AnnouncementChanged it -> {
        updateAnnouncement(it.announcement());
        greetAll();
        enterCluster(it.nowMillis());
      }
      case Input.ClusterChanged it -> {
        entry.updateCluster(it.view());
        enterCluster(it.nowMillis());
      }
      case Input.Exiting _ -> isExiting = true;
      case Input.PartitionJudged it -> {
        entry.updateVerdict(it.verdict(), it.side());
        enterCluster(it.nowMillis());
      }
      case Input.RegistryChanged it -> entry.updateRegistry(it.peers());
      case Input.FoundedAt it -> protocolVersion = Hello.versionOfMeshFoundedAt(it.level());
      case Input.QuarantinedBy it -> effects.addAll(entry.leaveAfterQuarantine(it.address()));
      case Input.HasQuarantined it -> entry.updateQuarantined(it.address());
    }
    return List.copyOf(effects);
  }

  /**
   * Returns whether ticks may come rarely: this peer is settled, and has learned of no new contact
   * for one contact time-out. Unsettled peers do not depend on this peer's ticks, because they ask
   * for answers.
   */
  public boolean isQuiet() {
    return entry.isSettled() && tickedAtMillis - newsAtMillis >= settings.contactTimeoutMillis();
  }

  /** Returns a human-readable status: what this peer waits for before it enters the cluster. */
  public String status() {
    return entry.status();
  }

  /** Names the seeds that are silent or refuse this peer, for the end of a status; may be "". */
  public String obstacles() {
    return attempt.describe();
  }

  /**
   * Names the contacts that run a release with another protocol version, and the remedy; empty if
   * none was heard within the contact time-out.
   */
  public Optional<String> otherReleases() {
    return otherReleases.status();
  }

  /** Returns all known contacts. */
  public List<Contact> contacts() {
    return contacts.known();
  }

  private void updateAnnouncement(Announcement latest) {
    announcement = latest;
    entry.updateMesh(latest.mesh());
  }

  private void tick(long nowMillis) {
    tickedAtMillis = nowMillis;
    contacts.forgetSilent(nowMillis);
    otherReleases.forgetSilent(nowMillis);
    if (entry.isSettled()) {
      entry.currentPeers().ifPresent(this::dropContactsExcept);
      greetSome(contacts.knownAddresses());
      greetVacantSeeds(nowMillis);
    } else {
      newsAtMillis = nowMillis;
      seedRounds = 0;
      greetAll();
    }
    enterCluster(nowMillis);
    attempt.tick(nowMillis).ifPresent(effects::add);
  }

  private void dropContactsExcept(Set<PeerId> peers) {
    for (Contact gone : contacts.dropSilent(peers)) {
      effects.add(new Effect.ContactDropped(gone));
      seedRounds = 0; // a new peer may soon take over the address
    }
  }

  /** A peer that starts at a seed's address may have no other seed, and waits to be greeted. */
  private void greetVacantSeeds(long nowMillis) {
    long pauseMillis = settings.vacantSeedPauses().after(seedRounds).toMillis();
    if (seedRounds == 0 || nowMillis - seedsGreetedAtMillis >= pauseMillis) {
      seedRounds++;
      seedsGreetedAtMillis = nowMillis;
      greetSome(contacts.vacantSeeds());
    }
  }

  private void greetSome(List<String> addresses) {
    random.sample(addresses, DiscoverySettings.FANOUT).forEach(address -> greet(address, false));
  }

  private void enterCluster(long nowMillis) {
    effects.addAll(entry.decide(nowMillis));
  }

  private void greetAll() {
    greeted.clear();
    for (String address : random.sample(contacts.addresses(), MAX_HELLOS)) {
      greeted.put(address, greet(address, true));
    }
  }

  private Hello greet(String address, boolean wantsAnswer) {
    Hello hello =
        new Hello(
            settings.meshName(),
            protocolVersion,
            self,
            wantsAnswer,
            announcement,
            entry.report(contacts.peerAt(address)),
            random.sample(contacts.known(), Hello.MAX_CONTACTS));
    if (!isExiting) {
      effects.add(new Effect.SendHello(address, hello));
    }
    return hello;
  }

  /**
   * Returns whether an answer would only repeat what this peer says at each tick. Such answers
   * would double the hellos of a start, which is more than peers with little processor time can
   * read.
   */
  private boolean hasJustTold(Contact other) {
    Hello last = greeted.get(other.address());
    return last != null
        && !entry.isSettled()
        && last.contacts().contains(other)
        && last.contacts().size() == contacts.known().size()
        && last.cluster().equals(entry.report(Optional.of(other.peer())));
  }

  private void receive(Hello hello, long nowMillis) {
    if (isFromSelf(hello)) {
      return;
    }
    if (hello.meshName().equals(settings.meshName())) {
      otherReleases.receive(hello, nowMillis);
    }
    boolean wasHeard = contacts.isHeard(hello.sender().peer());
    Optional<String> refusal = rules.findRefusal(hello, announcement.mesh());
    if (refusal.isPresent()) {
      refuse(hello, refusal.get());
      if (!awaitsUpgrade(hello)) {
        attempt.onRefused(new Refusal(hello.sender().address(), refusal.get(), false), nowMillis);
      }
    } else if (isOfOtherGeneration(hello)) {
      compareGenerations(hello);
    } else {
      attempt.onAccepted(hello.sender().address());
      learn(hello.sender());
      hello.contacts().stream().limit(Hello.MAX_CONTACTS).forEach(this::learn);
      if (contacts.receive(hello, nowMillis)) {
        effects.add(new Effect.DeliverAnnouncement(hello.announcement()));
        enterCluster(nowMillis);
      }
    }
    // A refused sender gets an answer, too, and learns the reason from it.
    if (hello.wantsAnswer() && !(wasHeard && hasJustTold(hello.sender()))) {
      greet(hello.sender().address(), false);
    }
  }

  /** Returns whether the sender may be a peer of this mesh that an upgrade has yet to replace. */
  private boolean awaitsUpgrade(Hello hello) {
    return announcement.mesh().isPresent() && !hello.isUnderstood();
  }

  /** Returns whether this peer, or an earlier run of it, has sent {@code hello} to itself. */
  private boolean isFromSelf(Hello hello) {
    return hello.sender().peer().equals(self.peer())
        && hello.sender().address().equals(self.address())
        && hello.sender().incarnation() <= self.incarnation();
  }

  private boolean isOfOtherGeneration(Hello hello) {
    Optional<FoundedMesh> own = announcement.mesh();
    Optional<FoundedMesh> other = hello.announcement().mesh();
    return own.isPresent() && other.isPresent() && !other.equals(own);
  }

  /**
   * Decides between this peer's generation of the mesh and the sender's. A settled peer keeps its
   * generation (see {@link FoundedMesh}). An unsettled peer forgets the same peers as the sender,
   * or stops if it is one of the forgotten peers.
   */
  private void compareGenerations(Hello hello) {
    FoundedMesh own = announcement.mesh().orElseThrow();
    FoundedMesh other = hello.announcement().mesh().orElseThrow();
    FoundedMesh next = own.without(other.forgotten());
    PeerId sender = hello.sender().peer();
    if (own.forgotten().contains(sender)) {
      refuse(hello, HelloRules.refusal(hello, "this mesh has forgotten it" + HOW_TO_RETURN));
    } else if (next.equals(own)) {
      return; // the sender will switch to this peer's generation
    } else if (entry.isSettled()) {
      String reason =
          "it has forgotten %s, but a majority of the mesh is here".formatted(other.forgotten());
      refuse(hello, HelloRules.refusal(hello, reason + HOW_TO_RETURN));
    } else if (next.forgotten().contains(self.peer())) {
      effects.add(
          new Effect.ForgottenByMesh(
              "peer %s and its mesh have forgotten this peer%s".formatted(sender, HOW_TO_RETURN)));
    } else {
      effects.add(new Effect.FollowGeneration(next));
    }
  }

  private void refuse(Hello hello, String message) {
    if (refusals.add(message)) {
      effects.add(new Effect.PeerRefused(hello.sender().peer(), message));
    }
  }

  private void learn(Contact contact) {
    if (contacts.add(contact, entry.registeredPeers())) {
      newsAtMillis = tickedAtMillis;
      effects.add(new Effect.ContactLearned(contact));
    }
  }
}
