package hostha

import "context"

func (s *Scenario) runWorkload(ctx context.Context) error {
	answer, err := s.Pool.RunWorkload(ctx, s.cluster.Kubeconfig)
	if err == nil {
		s.Log(answer)
	}
	return err
}
