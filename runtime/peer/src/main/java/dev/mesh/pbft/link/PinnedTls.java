package dev.mesh.pbft.link;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.PeerId;
import java.security.GeneralSecurityException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Mutual TLS 1.3 that trusts exactly the keys of the {@link Contacts}, and no certificate
 * authority. Messages that are never forwarded need no signature, because TLS authenticates them.
 * Thread-safe.
 */
final class PinnedTls implements X509TrustManager {
  private final Supplier<Contacts> contacts;
  private final SSLContext context;
  private volatile boolean hasRefusedKey;

  PinnedTls(Supplier<Contacts> contacts) {
    this.contacts = contacts;
    KeyManager[] keys = {new TlsKeys(() -> contacts.get().ownKeys())};
    try {
      this.context = SSLContext.getInstance("TLSv1.3");
      context.init(keys, new TrustManager[] {this}, null);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this JDK cannot use TLS 1.3", e);
    }
  }

  /** Returns an engine for a dialer, which asks for these ends, or else for a listener. */
  SSLEngine newEngine(Optional<Contacts.Ends> dialed) {
    SSLEngine engine = context.createSSLEngine();
    engine.setUseClientMode(dialed.isPresent());
    engine.setNeedClientAuth(true);
    engine.setEnabledProtocols(new String[] {"TLSv1.3"});
    if (dialed.isPresent()) {
      SSLParameters parameters = engine.getSSLParameters();
      parameters.setApplicationProtocols(
          new String[] {TlsKeys.protocol(dialed.get().ownKey(), dialed.get().otherKey())});
      engine.setSSLParameters(parameters);
    } else {
      engine.setHandshakeApplicationProtocolSelector((any, offered) -> offered.get(0));
    }
    return engine;
  }

  /**
   * Returns the ends of a connection, after the handshake.
   *
   * @throws CertificateException if the dialer has asked for other keys
   */
  Contacts.Ends endsOf(SSLEngine engine) throws SSLPeerUnverifiedException, CertificateException {
    SSLSession session = engine.getSession();
    Certificate other = session.getPeerCertificates()[0];
    Bytes ownKey = keyOf(session.getLocalCertificates()[0]);
    boolean isAsAsked =
        engine.getUseClientMode()
            ? List.of(engine.getSSLParameters().getApplicationProtocols())
                .contains(TlsKeys.protocol(ownKey, keyOf(other)))
            : List.of("", TlsKeys.protocol(keyOf(other), ownKey))
                .contains(engine.getApplicationProtocol());
    if (!isAsAsked) {
      throw new CertificateException("the dialer has expected another key at this address");
    }
    return new Contacts.Ends(ownKey, ownerOf(other), keyOf(other));
  }

  private static Bytes keyOf(Certificate certificate) {
    return SigningKey.fromX509(certificate.getPublicKey().getEncoded());
  }

  private PeerId ownerOf(Certificate certificate) throws CertificateException {
    Optional<PeerId> owner = contacts.get().ownerOf(keyOf(certificate));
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
