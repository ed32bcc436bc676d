package dev.mesh.groups.link;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.MeshId;
import dev.mesh.protocols.PeerId;
import java.io.IOException;

/** Fuzzes the frames between replicas, with their Raft messages. */
public final class LinkFuzzer implements LinkTransport.Host {
  private static final PeerId PEER = new PeerId("a");

  public static void fuzzerTestOneInput(FuzzedDataProvider data) {
    boolean isHello = data.consumeBoolean();
    byte[] frame = data.consumeRemainingAsBytes();
    try {
      if (isHello) {
        LinkFrames.readHello(frame, MeshId.NONE, PEER);
      } else {
        LinkFrames.read(frame, PEER, new LinkFuzzer());
      }
    } catch (IOException | IllegalArgumentException refused) {
      // the receiver closes the stream
    }
  }

  @Override
  public void onMessage(PeerId from, LinkMessage message) {}

  @Override
  public void onMessage(PeerId from, Bytes message) {}

  @Override
  public void resolve(PeerId peer) {}

  @Override
  public long folderStamp() {
    return 0;
  }

  @Override
  public boolean isAdmitted(PeerId peer, long folderStamp) {
    return true;
  }
}
