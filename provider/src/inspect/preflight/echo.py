# Asks many addresses at once whether a machine has them, by ICMP's echo, and prints those that answer within a second: what
# a ping for each would do, in one process. The exit code is 1 where this user may not; ping may, in any case.
import select, socket, struct, sys, time

def checksum(packet):
    total = sum(struct.unpack("!%dH" % (len(packet) // 2), packet))
    total = (total >> 16) + (total & 0xffff)
    return ~(total + (total >> 16)) & 0xffff

def request(kind):
    # Of IPv6, the kernel itself sets the sum.
    return struct.pack("!BBHHH", kind, 0, checksum(struct.pack("!BBHHH", kind, 0, 0, 1, 1)), 1, 1)

ways = {
    socket.AF_INET: (socket.IPPROTO_ICMP, request(8)),
    socket.AF_INET6: (socket.IPPROTO_ICMPV6, request(128)),
}
def opened(family):
    for way in socket.SOCK_DGRAM, socket.SOCK_RAW:
        try:
            return socket.socket(family, way, ways[family][0])
        except PermissionError:
            continue
    sys.exit(1)

asked, sockets = {}, {}
for text in sys.argv[1:]:
    family = socket.AF_INET6 if ":" in text else socket.AF_INET
    try:
        if family not in sockets:
            sockets[family] = opened(family)
        sockets[family].sendto(ways[family][1], (text, 0))
        asked[family, socket.inet_pton(family, text)] = text
    except OSError:
        # There is no way to it, or no such protocol here.
        continue

end = time.monotonic() + 1
while asked:
    ready = select.select(list(sockets.values()), [], [], max(0, end - time.monotonic()))[0]
    if not ready:
        break
    for one in ready:
        # Others' answers come here too, and our own requests to this machine: an address of its own answers as well.
        _, (sender, *_) = one.recvfrom(4096)
        sender = sender.split("%")[0]
        found = asked.pop((one.family, socket.inet_pton(one.family, sender)), None)
        if found is not None:
            print(found)
