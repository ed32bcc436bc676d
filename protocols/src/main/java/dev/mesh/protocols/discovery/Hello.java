package dev.mesh.protocols.discovery;

import dev.mesh.protocols.directory.Behaviour;
import java.util.List;

/**
 * The message that peers regularly send to their contacts.
 *
 * @param meshName the name of the sender's mesh, which must be the same as the receiver's
 * @param protocolVersion the sender's protocol version, which the receiver must speak
 * @param wantsAnswer whether the receiver must send a hello back at once; always false in such an
 *     answer
 * @param announcement the sender's progress in founding a mesh
 * @param cluster the cluster that the sender belongs to
 * @param contacts some peers that the sender knows, at most {@value #MAX_CONTACTS}
 */
public record Hello(
    String meshName,
    int protocolVersion,
    Contact sender,
    boolean wantsAnswer,
    Announcement announcement,
    ClusterReport cluster,
    List<Contact> contacts) {
  /**
   * The version of the protocol that this release speaks. Peers of different versions refuse each
   * other, so a change needs a stop of the whole mesh. Prefer a new feature level.
   */
  public static final int PROTOCOL_VERSION = 4;

  /**
   * The same protocol, under a number that release 0.3 refuses. A mesh that was founded at feature
   * level 2 or higher says this number: a peer of 0.3 would write to the wrong Raft groups of that
   * mesh until it learns of the level.
   */
  private static final int LEVEL_2_VERSION = 5;

  /** The maximum number of contacts in one message. */
  public static final int MAX_CONTACTS = 32;

  public Hello {
    contacts = List.copyOf(contacts);
  }

  /** Returns whether this release speaks the sender's protocol. */
  boolean isUnderstood() {
    return protocolVersion == PROTOCOL_VERSION || protocolVersion == LEVEL_2_VERSION;
  }

  static int versionOfMeshFoundedAt(int level) {
    return Behaviour.HASHED_NAMESPACES.isAt(level) ? LEVEL_2_VERSION : PROTOCOL_VERSION;
  }
}
