# Connects tunnels to the ports of an address, which is the argument. It prints its own port, and goes on in the background.
#
# A client sends a port. The answer is an empty frame, or one with an error. Then both sides send frames,
# and an empty one ends a direction. A frame is its length and its data. Numbers have 16 bits, in network order.
use strict;
use IO::Socket::IP;
use Socket qw(IPPROTO_TCP TCP_NODELAY SHUT_WR SHUT_RDWR);

my $address = shift;
my $listener = IO::Socket::IP->new(LocalHost => '127.0.0.1', Listen => 1024) or die "listen: $@\n";
if (fork // die "fork: $!\n") {
    print $listener->sockport;
    exit;
}
open STDIN, '<', '/dev/null';
open STDOUT, '>', '/dev/null';
open STDERR, '>', '/dev/null';
$SIG{CHLD} = $SIG{PIPE} = 'IGNORE';
while (1) {
    my $tunnel = $listener->accept or next;
    next if fork // 1;
    close $listener;
    serve($tunnel);
    exit;
}

sub frame { print {$_[0]} pack 'n/a*', $_[1] }

sub number {
    my $bytes;
    return read($_[0], $bytes, 2) == 2 ? unpack('n', $bytes) : undef;
}

sub serve {
    my $tunnel = shift;
    my $port = number($tunnel) or return;
    my $target = IO::Socket::IP->new(PeerHost => $address, PeerPort => $port, Timeout => 20) or return frame($tunnel, $@ || 'failed');
    $_->setsockopt(IPPROTO_TCP, TCP_NODELAY, 1) for $tunnel, $target;
    frame($tunnel, '');
    my $child = fork // return;
    return download($target, $tunnel) if !$child;
    while (defined(my $size = number($tunnel))) {
        return shutdown $target, SHUT_WR if !$size;
        my $data;
        read($tunnel, $data, $size) == $size or last;
        print $target $data or return wait;    # the target may have answered before it closed
    }
    shutdown $target, SHUT_RDWR;
}

sub download {
    my ($target, $tunnel) = @_;
    while (defined sysread $target, my $data, 32768) {
        frame($tunnel, $data) or last;
        return if $data eq '';
    }
    shutdown $tunnel, SHUT_RDWR;
}
