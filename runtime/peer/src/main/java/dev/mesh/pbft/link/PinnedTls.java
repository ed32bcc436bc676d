package dev.mesh.pbft.link;

import dev.mesh.protocols.PeerId;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Mutual TLS 1.3 that trusts exactly the keys of the trust list, and no certificate authority.
 * Messages that are never forwarded need no signature, because TLS authenticates them. Thread-safe.
 */
final class PinnedTls implements X509TrustManager {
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

  private final TrustList list;
  private final SSLContext context;
  private volatile boolean hasRefusedKey;

  PinnedTls(TrustList list, SigningKey key) {
    this.list = list;
    try {
      this.context = SSLContext.getInstance("TLSv1.3");
      context.init(keyManagers(key).getKeyManagers(), new TrustManager[] {this}, null);
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("this JDK cannot use Ed25519 in TLS 1.3", e);
    }
  }

  private static KeyManagerFactory keyManagers(SigningKey key)
      throws GeneralSecurityException, IOException {
    HexFormat hex = HexFormat.of();
    byte[] encoded =
        hex.parseHex(
            CERTIFICATE_HEX.formatted(hex.formatHex(SigningKey.toX509(key.publicKey())), 0));
    Certificate[] chain = {
      CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded))
    };
    PrivateKey own =
        KeyFactory.getInstance(SigningKey.ALGORITHM)
            .generatePrivate(new PKCS8EncodedKeySpec(key.privateKey().toArray()));
    char[] noPassword = {};
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    store.setKeyEntry("own", own, noPassword, chain);
    KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
    factory.init(store, noPassword);
    return factory;
  }

  SSLEngine newEngine(boolean isDialing) {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(isDialing);
    engine.setNeedClientAuth(true);
    engine.setEnabledProtocols(new String[] {"TLSv1.3"});
    return engine;
  }

  /** Returns the participant at the other end, after the handshake. */
  PeerId peerOf(SSLEngine engine) throws SSLPeerUnverifiedException, CertificateException {
    return ownerOf(engine.getSession().getPeerCertificates()[0]);
  }

  private PeerId ownerOf(Certificate certificate) throws CertificateException {
    Optional<PeerId> owner =
        list.ownerOf(SigningKey.fromX509(certificate.getPublicKey().getEncoded()));
    hasRefusedKey = owner.isEmpty();
    return owner.orElseThrow(() -> new CertificateException("the key is not in the trust list"));
  }

  boolean hasRefusedKey() {
    return hasRefusedKey;
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    ownerOf(chain[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    ownerOf(chain[0]);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return new X509Certificate[0];
  }
}
