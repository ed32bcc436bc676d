package dev.mesh.pbft.link;

import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.discovery.Hello;
import dev.mesh.protocols.pbft.message.Digests;

/**
 * The first frame of a connection. Participants with different protocol versions must not
 * communicate, because their states could differ. Nor must those with different first lists,
 * because they would treat each other's messages as forged.
 *
 * <p>The greeting covers the list only until the first change, because the ids of later epochs
 * cover all participants.
 *
 * @param sent the greeting of this end
 * @param withoutList the greeting of later epochs, which is one byte longer than a digest
 */
record Greeting(Bytes sent, Bytes withoutList) {
  static Greeting of(String meshName, Contacts contacts) {
    Bytes digest = digest(new BinaryWriter(64).text(meshName));
    Bytes withoutList = new BinaryWriter(64).append(digest).u8(0).done();
    return new Greeting(
        contacts
            .firstList()
            .map(list -> digest(new BinaryWriter(512).text(meshName).texts(list.identities())))
            .orElse(withoutList),
        withoutList);
  }

  private static Bytes digest(BinaryWriter start) {
    return Digests.of(start.i32(Hello.PROTOCOL_VERSION).done());
  }

  /** Checks the other end's greeting. If only that end is in epoch 0, the check is left to it. */
  boolean accepts(Bytes received) {
    return received.equals(sent)
        || received.equals(withoutList)
        || (sent.equals(withoutList) && received.length() == Digests.BYTES);
  }
}
