package topology

// AdminCAName is the common name of the CA that issues the administrator's certificate in an identity Secret.
const AdminCAName = "guestcluster-admin"
