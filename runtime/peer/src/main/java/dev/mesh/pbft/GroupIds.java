package dev.mesh.pbft;

import dev.mesh.pbft.link.TrustList;
import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.pbft.message.Digests;
import dev.mesh.protocols.pbft.message.ReplicaSet;
import java.util.Optional;

/**
 * Everything but a group's name that goes into the group's id in epoch 0, and so into each
 * signature.
 *
 * @param list the trust list, of which only the replicas count
 * @param backupDigest the digest of the backup from which the groups have started, so that replicas
 *     that start from different states never form a group
 */
record GroupIds(TrustList list, String meshName, Optional<Bytes> backupDigest) {
  ReplicaSet replicaSet(String groupName) {
    ReplicaSet group = list.group(meshName, groupName);
    return backupDigest
        .map(digest ->
            Digests.of(new BinaryWriter(64).append(group.groupId()).append(digest).done()))
        .map(id -> new ReplicaSet(id, group.replicas()))
        .orElse(group);
  }

  void writeTo(BinaryWriter out) {
    out.texts(list.replicaLines()).text(meshName).optional(backupDigest, (it, to) -> to.bytes(it));
  }

  static GroupIds readFrom(BinaryReader in) {
    return new GroupIds(
        TrustList.parse(String.join("\n", in.texts())),
        in.text(),
        in.optional(BinaryReader::bytes));
  }
}
