package dev.mesh.protocols.discovery;

import dev.mesh.protocols.RandomSource;
import dev.mesh.protocols.discovery.Discovery.Effect.SendHello;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Tells a peer that has moved from a clone, whose original still runs. A peer that starts at a new
 * address runs this check before {@link Discovery}, and before its replicas, because the others
 * would take it for the original's next incarnation.
 *
 * <p>The check greets the former address and the contacts. The contacts' answers name the address
 * at which they know this peer's id, and the check greets that address, too. A hello with this
 * peer's id proves that the original runs. After a contact time-out without one, this peer may
 * start. So an original that is frozen or out of reach for that time counts as dead.
 *
 * <p>The check's hellos have the incarnation {@value #NO_INCARNATION}, which replaces no contact.
 * The check ends within two contact time-outs. Not thread-safe; times are milliseconds of a
 * monotonic clock.
 */
public final class CloneCheck {
  static final long NO_INCARNATION = 0;

  /** The most addresses at which the original is looked for. */
  private static final int MAX_SUSPECTED = 8;

  private final Hello hello;
  private final Contact self;
  private final long timeoutMillis;
  private final List<String> others;
  private final RandomSource random;
  private final long startMillis;
  private final Set<String> suspected = new LinkedHashSet<>();
  private boolean hasAnswer;
  private long waitsSinceMillis;
  private Optional<String> original = Optional.empty();

  /**
   * @param self this peer at its new address
   * @param former this peer's address in its last run, its mesh, and the contacts of that run
   */
  public CloneCheck(
      Contact self,
      LastRun former,
      DiscoverySettings settings,
      RandomSource random,
      long nowMillis) {
    this.self = new Contact(self.peer(), NO_INCARNATION, self.address());
    this.hello =
        new Hello(
            settings.meshName(),
            Hello.PROTOCOL_VERSION,
            this.self,
            true,
            new Announcement(
                self.peer(), 0, Optional.empty(), Optional.empty(), Optional.of(former.mesh())),
            new ClusterReport(false, List.of(), false, Optional.empty()),
            List.of());
    this.timeoutMillis = settings.contactTimeoutMillis();
    this.others =
        Stream.concat(settings.seeds().stream(), former.contacts().stream().map(Contact::address))
            .distinct()
            .toList();
    this.random = random;
    this.startMillis = nowMillis;
    this.waitsSinceMillis = nowMillis;
    suspected.add(former.address());
  }

  /** What a data folder says about the last run of its peer. */
  public record LastRun(String address, FoundedMesh mesh, List<Contact> contacts) {
    /** Returns whether a start at {@code newAddress} needs the check. A lone peer needs none. */
    public boolean needsCheck(String newAddress) {
      return !address.equals(newAddress) && !contacts.isEmpty();
    }
  }

  /** Returns the hellos to send at each {@link DiscoverySettings#tick}. */
  public List<SendHello> hellos() {
    return Stream.concat(suspected.stream(), random.sample(others, Discovery.MAX_HELLOS).stream())
        .distinct()
        .filter(address -> !address.equals(self.address()))
        .map(address -> new SendHello(address, hello))
        .toList();
  }

  /** Looks for the original in a hello. The first answer and each new address restart the wait. */
  public void onHello(Hello received, long nowMillis) {
    Contact sender = received.sender();
    if (sender.incarnation() == NO_INCARNATION || sender.address().equals(self.address())) {
      return;
    }
    if (sender.peer().equals(self.peer())) {
      original = Optional.of(sender.address());
    }
    boolean isNews = !hasAnswer; // this peer's own network may have been slow to start
    hasAnswer = true;
    for (Contact contact : received.contacts()) {
      if (contact.peer().equals(self.peer()) && suspected.size() < MAX_SUSPECTED) {
        isNews |= suspected.add(contact.address());
      }
    }
    if (isNews) {
      waitsSinceMillis = Math.min(nowMillis, startMillis + timeoutMillis);
    }
  }

  /** Returns why this peer must stop, and the remedy; empty while no original has answered. */
  public Optional<String> refusal() {
    return original.map(address ->
        ("its data folder is a copy of that of %s, which runs at %s; give this peer an empty"
                + " data folder, or stop the other peer for good if you want to move it")
            .formatted(self.peer(), address));
  }

  /** Returns whether this peer may start. */
  public boolean hasPassed(long nowMillis) {
    return original.isEmpty() && nowMillis - waitsSinceMillis >= timeoutMillis;
  }
}
