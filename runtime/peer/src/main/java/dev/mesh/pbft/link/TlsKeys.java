package dev.mesh.pbft.link;

import dev.mesh.protocols.Bytes;
import java.io.ByteArrayInputStream;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * Chooses the key that this participant shows in a handshake. The dialer names the keys of both
 * ends as its application protocol (ALPN, RFC 7301). A listener shows its oldest key if the dialer
 * names none of the listener's keys. Thread-safe.
 */
final class TlsKeys extends X509ExtendedKeyManager {
  /**
   * TLS carries a public key only inside an X.509 certificate, so this dummy certificate wraps the
   * key. Nothing else in the certificate is checked, and its signature is all zeros. The handshake
   * proves who has the private key.
   */
  private static final String CERTIFICATE_HEX =
      "3081c4"
          + "3078"
          + "020101" // the certificate, its body, the serial number
          + "300506032b6570" // Ed25519
          + "300f310d300b06035504030c046d657368" // the issuer: CN=mesh
          + "301e170d3030303130313030303030305a170d3439313233313030303030305a" // valid 2000-2049
          + "300f310d300b06035504030c046d657368" // the subject
          + "%s" // the key
          + "300506032b6570034100%0128x"; // the signature

  private static final String KEY_TYPE = "EdDSA";

  private final Supplier<List<SigningKey>> keys;

  TlsKeys(Supplier<List<SigningKey>> keys) {
    this.keys = keys;
  }

  static String protocol(Bytes dialerKey, Bytes listenerKey) {
    return alias(dialerKey) + "/" + alias(listenerKey);
  }

  private static String alias(Bytes publicKey) {
    return HexFormat.of().formatHex(publicKey.toArray());
  }

  /** Returns the key whose alias is part of a text, or else the oldest key. */
  private SigningKey keyIn(String text) {
    List<SigningKey> held = keys.get();
    return held.stream()
        .filter(it -> text != null && text.contains(alias(it.publicKey())))
        .findFirst()
        .orElse(held.get(0));
  }

  @Override
  public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
    String offered = String.join(" ", engine.getSSLParameters().getApplicationProtocols());
    return List.of(types).contains(KEY_TYPE) ? alias(keyIn(offered).publicKey()) : null;
  }

  @Override
  public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
    String asked = engine.getHandshakeApplicationProtocol();
    return type.equals(KEY_TYPE) ? alias(keyIn(asked).publicKey()) : null;
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    HexFormat hex = HexFormat.of();
    String key = hex.formatHex(SigningKey.toX509(keyIn(alias).publicKey()));
    byte[] encoded = hex.parseHex(CERTIFICATE_HEX.formatted(key, 0));
    try {
      CertificateFactory factory = CertificateFactory.getInstance("X.509");
      return new X509Certificate[] {
        (X509Certificate) factory.generateCertificate(new ByteArrayInputStream(encoded))
      };
    } catch (CertificateException e) {
      throw new IllegalStateException("this JDK cannot read an Ed25519 certificate", e);
    }
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    try {
      return KeyFactory.getInstance(SigningKey.ALGORITHM)
          .generatePrivate(new PKCS8EncodedKeySpec(keyIn(alias).privateKey().toArray()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot read an Ed25519 key", e);
    }
  }

  @Override
  public String[] getClientAliases(String type, Principal[] issuers) {
    return getServerAliases(type, issuers);
  }

  @Override
  public String[] getServerAliases(String type, Principal[] issuers) {
    return keys.get().stream().map(it -> alias(it.publicKey())).toArray(String[]::new);
  }

  @Override
  public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
    throw new UnsupportedOperationException("pBFT uses an SSLEngine, not a socket");
  }

  @Override
  public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
    throw new UnsupportedOperationException("pBFT uses an SSLEngine, not a socket");
  }
}
