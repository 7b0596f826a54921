# Reported changes that break no user of the newest release, by check. Each entry
# has the change as the test prints it, and the reason why it is compatible.
