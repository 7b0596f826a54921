package broker_test

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"opdev.io/guestcluster/internal/base/hostedcluster"
	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/pkg/lessee"
	"opdev.io/guestcluster/test/internal/broker"
)

func smallCRCPool(s *v1alpha1.ClusterPoolSpec) {
	s.Type, s.Provisioning, s.MaxSize = v1alpha1.TypeCRC, nil, 1
	s.Template = byHand()
}

func TestAnUnreadyCatalogWarnsTheLessee(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		const warning = "CatalogSource redhat-operators was TRANSIENT_FAILURE"
		w := runningCRC(t, byAttempt(map[string]broker.Act{"0": {CatalogWarning: warning}}))
		w.pool(smallCRCPool)
		w.instanceCondition("pool-0", v1alpha1.ConditionCatalogsReady, v1alpha1.ReasonCatalogNotReady, warning)
		w.lease(job, nil)
		message := (&lessee.Holder{}).BoundMessage(w.phase(job, v1alpha1.LeaseBound))
		if !strings.HasSuffix(message, "\nwarning: "+warning) {
			t.Errorf("acquire says %q", message)
		}
	})
}

func TestTheFixUpLearnsThatAPoolWantsNoCatalogs(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := runningCRC(t, nil)
		w.pool(func(s *v1alpha1.ClusterPoolSpec) {
			smallCRCPool(s)
			s.Template.CRC = &v1alpha1.CRCTemplate{Catalogs: v1alpha1.CatalogsNone}
		})
		w.available(1)
		identity, err := w.server.Kube.CoreV1().Secrets(w.namespace).Get(t.Context(), w.slot(0).IdentitySecretName(), metav1.GetOptions{})
		w.succeeds(err)
		if string(identity.Data[hostedcluster.CatalogsKey]) != "None" {
			t.Errorf("the identity says %q", identity.Data[hostedcluster.CatalogsKey])
		}
	})
}
