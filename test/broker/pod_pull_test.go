package broker_test

import (
	"testing"

	"opdev.io/guestcluster/pkg/apis/guestcluster/v1alpha1"
	"opdev.io/guestcluster/test/internal/broker"
)

func TestPodNamesItsPullAtOnce(t *testing.T) {
	inMemory(t, func(t *testing.T) {
		w := podWorld{newWorld(t, always(broker.Act{Hang: true}))}
		w.enable()
		w.start()
		w.podPool(1, "")
		i, pods := w.runStarted(), w.nodes("0")
		w.report(pods[0], nodeState("waiting: {reason: ContainerCreating}"))
		w.instanceCondition(i.Name, v1alpha1.ConditionReady, v1alpha1.ReasonRunRunning, "is running; ", "to pull example.org/node:v1 and start pod "+pods[0].Name)

		w.report(pods[1], nodeState("waiting: {reason: ErrImagePull, message: manifest unknown}"))
		w.instanceCondition(i.Name, v1alpha1.ConditionReady, v1alpha1.ReasonRunBlocked, "manifest unknown")
		w.giveBack()
	})
}
