package dev.mesh.pbft.link;

import dev.mesh.client.TextFile;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.pbft.epoch.Roster;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.net.InetSocketAddress;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The participants of pBFT. The file has a line {@code NAME HOST:PORT KEY} for each replica, and a
 * line {@code NAME client KEY} for each further client. Every replica is also a client.
 *
 * @param backup the file in the line {@code restore: FILE}, if there is one; the groups start from
 *     the states in that file
 * @param signedBy the file in the line {@code signed-by: FILE}, if there is one; that file is the
 *     old trust list, whose replicas must have signed the backup
 * @param epoch the value of the line {@code epoch:}, if there is one. It describes the list that
 *     was in force when the file was printed; the other lines may propose the next list
 */
public record TrustList(
    SortedMap<PeerId, Participant> participants,
    Optional<String> backup,
    Optional<String> signedBy,
    Optional<String> epoch) {
  /** The beginning of the line that describes an epoch. */
  public static final String EPOCH = "epoch:";

  /** The beginning of the line that names a backup. */
  public static final String RESTORE = "restore:";

  /** The beginning of the line that names the trust list from the time of the backup. */
  public static final String SIGNED_BY = "signed-by:";

  /** The word that replaces the address in the line of a participant that holds no replica. */
  public static final String CLIENT = "client";

  private static final int MAX_PARTICIPANTS = 32;
  private static final Pattern LINE =
      Pattern.compile(
          "([\\w.-]{1,40})\\s+(?:client|(\\S+):([1-9]\\d{0,4}))\\s+([A-Za-z0-9+/]{43}=)");

  /**
   * One line of the list.
   *
   * @param address empty for a client
   * @param key the 32 bytes of an Ed25519 public key
   */
  public record Participant(PeerId name, Optional<InetSocketAddress> address, Bytes key) {
    /**
     * Reads a line.
     *
     * @throws IllegalArgumentException if the line has another form
     */
    public static Participant parse(String line) {
      Matcher parts = LINE.matcher(line);
      if (!parts.matches()) {
        throw new IllegalArgumentException(
            "the line '%.200s' is not NAME HOST:PORT KEY or NAME client KEY; 'mesh keys trust' prints such a line"
                .formatted(line));
      }
      return new Participant(
          new PeerId(parts.group(1)),
          Optional.ofNullable(parts.group(2))
              .map(host ->
                  InetSocketAddress.createUnresolved(host, Integer.parseInt(parts.group(3)))),
          Bytes.wrap(Base64.getDecoder().decode(parts.group(4))));
    }

    Roster.Entry toEntry() {
      return new Roster.Entry(
          name, address.map(it -> it.getHostString() + ":" + it.getPort()), key);
    }

    /** Returns the name, role and key, which only a new epoch can change. */
    String identity() {
      return line(name.value(), address.isPresent() ? "replica" : CLIENT, key);
    }
  }

  public static String line(String name, String address, Bytes key) {
    return "%s %s %s".formatted(name, address, Base64.getEncoder().encodeToString(key.toArray()));
  }

  public static String line(Roster.Entry entry) {
    return line(entry.name().value(), entry.address().orElse(CLIENT), entry.key());
  }

  /**
   * Returns the list with a roster's participants.
   *
   * @throws IllegalArgumentException if no file could hold the roster
   */
  public static TrustList of(Roster roster) {
    List<String> lines = roster.entries().stream().map(TrustList::line).toList();
    return new TrustList(
        parseParticipants(lines), Optional.empty(), Optional.empty(), Optional.empty());
  }

  public Roster toRoster() {
    return new Roster(participants.values().stream().map(Participant::toEntry).toList());
  }

  /**
   * Reads a list. A {@code #} begins a comment.
   *
   * @throws IllegalArgumentException if the list is invalid
   */
  public static TrustList parse(String text) {
    List<String> lines = text.lines().map(TrustList::entryOf).filter(it -> !it.isEmpty()).toList();
    List<String> participantLines =
        lines.stream()
            .filter(it -> Stream.of(RESTORE, SIGNED_BY, EPOCH).noneMatch(it::startsWith))
            .toList();
    TrustList list =
        new TrustList(
            parseParticipants(participantLines),
            parseValue(lines, RESTORE, "backups"),
            parseValue(lines, SIGNED_BY, "lists"),
            parseValue(lines, EPOCH, "epochs"));
    ReplicaSet.checkSize(list.replicas().size());
    if (list.signedBy.isPresent() && list.backup.isEmpty()) {
      throw new IllegalArgumentException(
          "the list has a line '%s', but no line '%s'; name the backup, too"
              .formatted(SIGNED_BY, RESTORE));
    }
    return list;
  }

  /**
   * Returns the text of a list's file for {@link #parse}.
   *
   * @throws IllegalArgumentException if bytes of another encoding stand outside the comments
   */
  public static String textOf(TextFile file) {
    List<String> entries = file.text().lines().map(TrustList::entryOf).toList();
    for (int i = 0; i < entries.size(); i++) {
      // Zeros are left of UTF-32, or of a line that PowerShell has appended to a file in UTF-8.
      if (file.isDamaged(entries.get(i)) || entries.get(i).contains("\0")) {
        throw new IllegalArgumentException(
            "line %d of the list, '%.200s', has bytes that are not text in %s; save the whole file as UTF-8"
                .formatted(i + 1, entries.get(i).replace("\0", ""), file.charset()));
      }
    }
    return file.text();
  }

  private static String entryOf(String line) {
    return TextFile.strip(line.replaceFirst("#.*", ""));
  }

  private static Optional<String> parseValue(List<String> all, String prefix, String what) {
    List<String> lines = all.stream().filter(it -> it.startsWith(prefix)).toList();
    if (lines.size() > 1) {
      throw new IllegalArgumentException(
          "the lines %s name several %s; keep one".formatted(lines, what));
    }
    return lines.stream().findFirst().map(line -> line.substring(prefix.length()).strip());
  }

  private static SortedMap<PeerId, Participant> parseParticipants(List<String> lines) {
    SortedMap<PeerId, Participant> all = new TreeMap<>();
    Set<Bytes> keys = new HashSet<>();
    for (String line : lines) {
      Participant next = Participant.parse(line);
      if (all.put(next.name(), next) != null || !keys.add(next.key())) {
        throw new IllegalArgumentException(
            "the name or the key of '%s' appears twice; give each participant its own"
                .formatted(next.name()));
      }
    }
    if (all.size() > MAX_PARTICIPANTS) {
      throw new IllegalArgumentException(
          "%d participants are too many; name up to %d".formatted(all.size(), MAX_PARTICIPANTS));
    }
    return Collections.unmodifiableSortedMap(all);
  }

  public List<PeerId> replicas() {
    return participants.values().stream()
        .filter(it -> it.address().isPresent())
        .map(Participant::name)
        .toList();
  }

  public Map<PeerId, Bytes> replicaKeys() {
    return replicas().stream()
        .collect(Collectors.toMap(name -> name, name -> participants.get(name).key()));
  }

  /** Returns the lines of the replicas, which make a valid list by themselves. */
  public List<String> replicaLines() {
    return replicas().stream().map(name -> line(participants.get(name).toEntry())).toList();
  }

  /**
   * Returns the replica set of a group. The group's id is a digest of the mesh's name, the group's
   * name, and the replicas with their keys.
   */
  public ReplicaSet group(String meshName, String groupName) {
    List<String> members =
        replicas().stream().map(name -> participants.get(name).identity()).toList();
    return new ReplicaSet(
        Digests.of(new BinaryWriter(512).text(meshName).text(groupName).texts(members).done()),
        replicas());
  }

  /** Returns the name, role and key of each participant. */
  public List<String> identities() {
    return participants.values().stream().map(Participant::identity).toList();
  }
}
