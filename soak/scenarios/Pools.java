// Sends numbered messages with Jakarta Mail until stdin closes, and prints each `Attempt` of pools.ts as JSON.
// The arguments are the host and the recipient. Only the clients of the kind "single" have a timeout.

import jakarta.mail.Message;
import jakarta.mail.MessagingException;
import jakarta.mail.Session;
import jakarta.mail.Transport;
import jakarta.mail.internet.MimeMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

public class Pools {
  static final long HANG_MILLISECONDS = 40_000;

  public static void main(String[] args) throws Exception {
    CountDownLatch end = new CountDownLatch(1);
    List<Client> clients = new ArrayList<>();
    for (String kind : List.of("idle", "busy", "unchecked", "single"))
      for (int index = 0; index < 4; index++) clients.add(new Client(args[0], args[1], kind, index, end));
    clients.forEach(Thread::start);
    System.in.readAllBytes();
    end.countDown();
    long deadline = System.currentTimeMillis() + HANG_MILLISECONDS;
    for (Client client : clients) {
      client.join(Math.max(1, deadline - System.currentTimeMillis()));
      if (client.isAlive()) client.report("hung", "");
    }
    System.exit(0);
  }

  static class Client extends Thread {
    final String recipient;
    final String kind;
    final CountDownLatch end;
    final Session session;
    final Transport transport;
    int number = 1;

    Client(String host, String recipient, String kind, int index, CountDownLatch end) throws MessagingException {
      super(kind + (index % 2 == 0 ? "-plain-" : "-tls-") + index);
      this.recipient = recipient;
      this.kind = kind;
      this.end = end;
      Properties properties = new Properties();
      properties.put("mail.smtp.host", host);
      properties.put("mail.smtp.localhost", "client.lab.example");
      properties.put("mail.from", "sender@dest.test");
      properties.put("mail.smtp.starttls.enable", String.valueOf(index % 2 == 1));
      properties.put("mail.smtp.starttls.required", String.valueOf(index % 2 == 1));
      properties.put("mail.smtp.ssl.trust", host);
      if (kind.equals("single")) properties.put("mail.smtp.connectiontimeout", "5000");
      session = Session.getInstance(properties);
      transport = session.getTransport("smtp");
    }

    String messageId() {
      return "<" + getName() + "-" + number + "@soak.lab.example>";
    }

    void report(String outcome, String error) {
      System.out.printf(
          "{\"client\":\"%s\",\"kind\":\"%s\",\"messageId\":\"%s\",\"outcome\":\"%s\",\"error\":\"%s\"}%n",
          getName(), kind, messageId(), outcome, error.replaceAll("[^ -~]|[\"\\\\]", " "));
    }

    @Override
    public void run() {
      long pause = kind.equals("idle") ? Long.MAX_VALUE : 0;
      try {
        boolean isOpen = send(false);
        while (!end.await(isOpen ? pause : 100, TimeUnit.MILLISECONDS)) isOpen = send(isOpen);
        send(isOpen);
      } catch (InterruptedException error) {
        throw new IllegalStateException(error);
      }
    }

    /** Returns whether the connection can be used again. A message that has failed is the next one too. */
    boolean send(boolean isOpen) {
      String failure = "not connected";
      try {
        // isConnected sends NOOP. Pools call it before they hand out a connection.
        if (!isOpen || !(kind.equals("unchecked") || transport.isConnected())) transport.connect();
        failure = "broken";
        MimeMessage message = new MimeMessage(session);
        message.setRecipients(Message.RecipientType.TO, recipient);
        message.setText("A test message.\n");
        message.saveChanges();
        message.setHeader("Message-ID", messageId());
        transport.sendMessage(message, message.getAllRecipients());
        if (kind.equals("single")) transport.close();
        report("accepted", "");
        number++;
        return !kind.equals("single");
      } catch (MessagingException error) {
        report(failure, error.toString());
        discardConnection();
        return false;
      }
    }

    void discardConnection() {
      try {
        transport.close();
      } catch (MessagingException error) {
        // QUIT fails on a broken connection, which is closed all the same.
      }
    }
  }
}
