package dev.mesh.libraries;

import java.util.Arrays;
import java.util.List;
import org.apache.pekko.Version;

/**
 * The parts of Pekko that a peer uses although they are no public API, and so may change with any
 * version. {@code LayersTest} keeps the list whole.
 */
public final class PekkoInternals {
  /** Methods in the form {@code class#method:result}. */
  public static final List<String> USED =
      List.of(
          "actor.ActorRefWithCell#children:Iterable",
          "actor.ActorRefWithCell#underlying:Cell",
          "actor.Cell#numberOfMessages:int",
          "actor.Cell#props:Props",
          "cluster.InternalClusterAction$InitJoinAck#address:Address",
          "protobufv3.internal.ByteString#toByteArray:byte[]",
          "protobufv3.internal.ByteString#toStringUtf8:String",
          "remote.RemoteActorRefProvider#transport:RemoteTransport",
          "remote.artery.ArteryTransport#bindAddress:UniqueAddress",
          "remote.artery.Association#associationState:AssociationState",
          "remote.artery.Association#isOrdinaryMessageStreamActive:boolean",
          "remote.artery.AssociationState#uniqueRemoteAddress:Option",
          "remote.artery.OutboundHandshake$HandshakeReq#from:UniqueAddress",
          "remote.artery.OutboundHandshake$HandshakeReq#to:Address",
          "remote.artery.tcp.ArteryTcpTransport#association:Association",
          "remote.artery.tcp.ArteryTcpTransport#remoteAddresses:Set");

  private PekkoInternals() {}

  /**
   * Checks that Pekko has these methods.
   *
   * @throws IllegalStateException with Pekko's version, and a version that works
   */
  static void check(List<String> methods) {
    List<String> missing = methods.stream().filter(it -> !exists(it)).toList();
    if (!missing.isEmpty()) {
      throw new IllegalStateException(
          "the class path has Pekko %s, which lacks %s; use the version of Pekko that mesh-runtime names in its pom.xml"
              .formatted(Version.current(), String.join(", ", missing)));
    }
  }

  private static boolean exists(String method) {
    String[] names = method.split("#", 2);
    try {
      Class<?> type =
          Class.forName(
              "org.apache.pekko." + names[0], false, PekkoInternals.class.getClassLoader());
      return Arrays.stream(type.getMethods())
          .anyMatch(it -> names[1].equals(it.getName() + ":" + it.getReturnType().getSimpleName()));
    } catch (ClassNotFoundException | LinkageError e) {
      return false;
    }
  }
}
