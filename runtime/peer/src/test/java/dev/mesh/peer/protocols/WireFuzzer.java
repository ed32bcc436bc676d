package dev.mesh.peer.protocols;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import dev.mesh.persistence.serialization.MeshSerializer;
import dev.mesh.persistence.serialization.WireMessage;
import java.io.NotSerializableException;
import java.util.List;
import org.apache.pekko.actor.ExtendedActorSystem;

/** Fuzzes greetings, heartbeats and gossip, by damaging valid messages. */
public final class WireFuzzer {
  private static final MeshSerializer SERIALIZER =
      new MeshSerializer((ExtendedActorSystem) WireMessagesTest.KIT.system().classicSystem());
  private static final List<WireMessage> MESSAGES = WireMessagesTest.messages().toList();

  private WireFuzzer() {}

  public static void fuzzerTestOneInput(FuzzedDataProvider data) {
    WireMessage message = data.pickValue(MESSAGES);
    byte[] bytes = SERIALIZER.toBinary(message);
    while (data.remainingBytes() > 0) {
      bytes[data.consumeInt(0, bytes.length - 1)] = data.consumeByte();
    }
    try {
      SERIALIZER.fromBinary(bytes, SERIALIZER.manifest(message));
    } catch (NotSerializableException refused) {
      // Pekko drops the message
    }
  }
}
