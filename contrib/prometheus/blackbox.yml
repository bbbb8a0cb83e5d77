# A client's dialogue up to RCPT. It sends no message.
modules:
  smtp_intake:
    prober: tcp
    tcp:
      # The probe asks whether mail is taken. Another rule watches the certificate's expiry.
      tls_config:
        insecure_skip_verify: true
      query_response:
        - expect: "^220 "
          send: "EHLO monitor.example.org\r"
        - expect: "^250 "
          send: "STARTTLS\r"
        - expect: "^220 "
          starttls: true
        - send: "EHLO monitor.example.org\r"
        - expect: "^250 "
          send: "MAIL FROM:<postmaster@example.org>\r"
        - expect: "^250 "
          send: "RCPT TO:<postmaster@example.org>\r"
        - expect: "^250 "
          send: "QUIT\r"
